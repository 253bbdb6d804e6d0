using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>Builds authorizers from rule texts.</summary>
internal static class TestAuthorizers
{
    /// <summary>Creates an authorizer from one policy, with a default of deny.</summary>
    public static Authorizer Create(string text, int syntax = AccessRules.CurrentSyntax) => Authorizer.Create([Parse(text, syntax)], Authorizer.DenyAll);

    public static AccessRules Parse(string text, int syntax = AccessRules.CurrentSyntax) =>
        AccessRules.TryParse(text, syntax, out AccessRules rules, out string error) ? rules : throw new ArgumentException(error, nameof(text));

    public static string LevelOfKey(Authorizer authorizer, string key)
    {
        if (authorizer.MayWrite(AccessResource.Key, key)) return "write";
        if (authorizer.MayListKeys(System.Text.Encoding.UTF8.GetBytes(key))) return "list";
        return authorizer.MayRead(AccessResource.Key, key) ? "read" : "deny";
    }
}
