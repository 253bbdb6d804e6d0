using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>Creates or replaces a peering, and changes its secrets in the same step.</summary>
public sealed record PeeringWriteRequest(ClusterPeering Peering, PeeringSecretsRequest? Secrets = null) : ICommandRequest;

/// <summary>Removes a peering that is being deleted or is terminated.</summary>
public sealed record PeeringDeleteRequest(string Name) : ICommandRequest;

/// <summary>Records that the peer has deleted its side of a peering.</summary>
/// <param name="Id">The local ID of the peering.</param>
public sealed record PeeringTerminateRequest(string Id) : ICommandRequest;

/// <summary>Stores a peer's trust bundle, and replaces the roots in its peering.</summary>
public sealed record TrustBundleWriteRequest(PeeringTrustBundle Bundle) : ICommandRequest;

/// <param name="Name">The local name of the peer.</param>
public sealed record TrustBundleDeleteRequest(string Name) : ICommandRequest;

/// <summary>One step of the handshake. The values are the field numbers in the protobuf message.</summary>
public enum PeeringSecretsStep
{
    None = 0,
    Generate = 2,
    Exchange = 3,
    Promote = 4,
    Establish = 5,
}

/// <summary>Changes the secrets of a peering. Its text omits the secrets.</summary>
/// <param name="PeeringId">The local ID of the peering.</param>
public sealed record PeeringSecretsRequest(string PeeringId, PeeringSecretsStep Step, string EstablishmentSecret, string StreamSecret)
    : ICommandRequest
{
    /// <summary>The acceptor replaces the establishment secret, and keeps the stream secrets.</summary>
    public static PeeringSecretsRequest Generate(string peeringId, string establishment) =>
        new(peeringId, PeeringSecretsStep.Generate, establishment, "");

    /// <summary>The acceptor checks and clears the establishment secret, and stores a pending stream secret.</summary>
    public static PeeringSecretsRequest Exchange(string peeringId, string establishment, string pending) =>
        new(peeringId, PeeringSecretsStep.Exchange, establishment, pending);

    /// <summary>The acceptor checks the pending stream secret, and makes it the active one.</summary>
    public static PeeringSecretsRequest Promote(string peeringId, string pending) =>
        new(peeringId, PeeringSecretsStep.Promote, "", pending);

    /// <summary>The dialer stores the stream secret that it has received.</summary>
    public static PeeringSecretsRequest Establish(string peeringId, string active) =>
        new(peeringId, PeeringSecretsStep.Establish, "", active);

    public override string ToString() => $"{Step} for the secrets of peering {PeeringId}";
}
