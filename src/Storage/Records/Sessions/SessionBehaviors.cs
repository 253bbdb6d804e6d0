namespace Consul.Fast.Storage.Records;

/// <summary>The values of <see cref="Session.Behavior"/>.</summary>
public static class SessionBehaviors
{
    public const string Release = "release";
    public const string Delete = "delete";
}
