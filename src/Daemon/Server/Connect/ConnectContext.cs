using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Server.Connect.Vault;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>Dependencies shared by the components of the Connect CA. Thread safe.</summary>
/// <param name="Others">Sends RPCs to the primary datacenter.</param>
internal sealed record ConnectContext(IServerContext Server, CommandProposer Commands, DatacenterCaller Others, ConnectOptions Options)
{
    /// <summary>Whether this is the primary datacenter, which holds the root.</summary>
    public bool IsPrimary => Server.Acl.IsPrimary;

    public string PrimaryDatacenter => Server.Acl.Primary;

    public ClusterState State => Server.Store.Current;

    public DateTimeOffset Now => Server.Time.GetUtcNow();

    /// <summary>Applies a CA operation through Raft and returns the FSM's result.</summary>
    public async ValueTask<RpcResult<object?>> ApplyAsync<T>(T request)
        where T : class, ICommandRequest
    {
        ProposalResult result = await Commands.ProposeAsync(request);
        return ProposalError.Describe(result) is { } error ? RpcResult<object?>.Fail(error) : RpcResult<object?>.Ok(result.Value);
    }
}

/// <summary>The agent's Connect CA settings.</summary>
internal sealed record ConnectOptions
{
    /// <summary>The CA configuration for a new cluster.</summary>
    public CAConfiguration Initial { get; init; } = new();

    /// <summary>Returns the token used for signing requests to the primary datacenter.</summary>
    public Func<string> ReplicationToken { get; init; } = static () => "";

    /// <summary>Creates the transport of a Vault provider, which disposes it.</summary>
    public Func<VaultSettings, HttpMessageHandler> CreateVaultHandler { get; init; } =
        static settings => VaultTransport.CreateHandler(settings, SystemNetwork.Instance);
}
