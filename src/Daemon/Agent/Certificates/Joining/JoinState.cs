using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent.Certificates.Joining;

/// <summary>What an agent has obtained with its join token: the content of <c>join.json</c>. It has secrets.</summary>
[ConsulStruct]
internal sealed record JoinState
{
    public string Datacenter { get; init; } = "";

    /// <summary>The name that <see cref="Certificate"/> and <see cref="AgentToken"/> are for; empty until a client has joined.</summary>
    public string Node { get; init; } = "";

    /// <summary>The address in <see cref="Certificate"/>.</summary>
    public string Address { get; init; } = "";

    /// <summary>The secret ID of the host token; empty until the leader has created it.</summary>
    public string AgentToken { get; init; } = "";

    public string DnsToken { get; init; } = "";

    public string RecoveryToken { get; init; } = "";

    /// <summary>The secret ID for the next host token. See <see cref="HostJoinRequest.NewSecret"/>.</summary>
    public string NextToken { get; init; } = "";

    /// <summary>The name that <see cref="NextToken"/> is for. Hosts that were cloned from one image must not share a secret.</summary>
    public string NextNode { get; init; } = "";

    /// <summary>Only on a client.</summary>
    public string PrimaryDatacenter { get; init; } = "";

    /// <summary>Only on a client.</summary>
    public string ApiVersion { get; init; } = "";

    /// <summary>The keys for a missing keyring file, without which the agent would gossip in plaintext.</summary>
    public IReadOnlyList<string>? GossipKeys { get; init; }

    /// <summary>In PEM, like the fields below. They take the role of the configured files of <c>auto_renew</c>.</summary>
    public string Cas { get; init; } = "";

    public string Certificate { get; init; } = "";

    public string Key { get; init; } = "";

    /// <summary>The latest issuer among the server tokens that this server has had; empty on a client.</summary>
    public string Issuer { get; init; } = "";

    public override string ToString() => $"join state of {Node}";
}

[JsonReaders(typeof(JoinState))]
internal static partial class JoinStateInput;

[JsonWriters(typeof(JoinState))]
internal static partial class JoinStateJson;
