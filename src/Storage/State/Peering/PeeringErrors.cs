namespace Consul.Fast.Storage.State;

/// <summary>The errors of peering commands that callers tell apart.</summary>
public static class PeeringErrors
{
    public const string MarkedForDeletion = "cannot write to peering that is marked for deletion";

    /// <summary>The secret was used or replaced.</summary>
    public const string InvalidEstablishmentSecret = "invalid peering establishment secret";

    public const string InvalidPendingSecret = "invalid pending stream secret";
}
