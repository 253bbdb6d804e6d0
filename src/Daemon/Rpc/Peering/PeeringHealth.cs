using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The condition of one peering, as the leader sees it. A new leader knows no earlier errors.</summary>
[ConsulStruct]
public sealed record PeeringHealth
{
    [Field("ID")]
    public string Id { get; init; } = "";

    public string Name { get; init; } = "";

    /// <summary>The state that the peering itself shows.</summary>
    public string State { get; init; } = "";

    /// <summary>Whether this cluster dials the peer.</summary>
    public bool Dialer { get; init; }

    /// <summary>Empty until the peer has connected.</summary>
    public string PeerDatacenter { get; init; } = "";

    /// <summary>False while the token is unused, and during deletion.</summary>
    public bool Established { get; init; }

    /// <summary>
    /// Whether the peering is established, has no <see cref="ResourceErrors"/>, and is connected or was so in the last two minutes.
    /// </summary>
    public bool Healthy { get; init; }

    /// <summary>Why an established peering is not connected; empty if it is.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Whether the peering needs a new token, because the peer has deleted it, or has another secret or CA.</summary>
    public bool NeedsNewToken { get; init; }

    /// <summary>Whether the peering was restored from another cluster's snapshot, and waits for an operator to resume it.</summary>
    public bool Paused { get; init; }

    /// <summary>Whether the peer sends changes faster than <c>limits.peering_import_rate</c> allows.</summary>
    public bool Throttled { get; init; }

    /// <summary>The resources that either side has rejected or cannot send, each with the reason.</summary>
    [Field(NullAsEmpty = true)]
    public IReadOnlyList<string>? ResourceErrors { get; init; }

    /// <summary>Why the last stream or connection attempt failed. Retained after the peering has reconnected.</summary>
    public string LastError { get; init; } = "";

    public GoTime? LastErrorTime { get; init; }

    /// <summary>The imported services that have instances, whether or not the peering is connected.</summary>
    public int ImportedServices { get; init; }

    /// <summary>The names in the last list that was sent to the peer.</summary>
    public int ExportedServices { get; init; }
}
