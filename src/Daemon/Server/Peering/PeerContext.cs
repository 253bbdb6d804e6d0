using System.Diagnostics.CodeAnalysis;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>The dependencies that the drivers of peering streams share. Thread safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and an RPC may use it during shutdown.")]
internal sealed class PeerContext(RpcContext rpc)
{
    /// <summary>The timeout of a wait that only a change of the state needs to end.</summary>
    public static readonly TimeSpan IdleWait = TimeSpan.FromDays(1);

    private readonly SemaphoreSlim _records = new(1);

    public ServerContext Server => rpc.Server;

    public LeaderGate Gate => rpc.Gate;

    public ILogger Logger { get; } = rpc.Server.CreateLogger("agent.server.peering");

    public VirtualIpSwitch VirtualIps => field ??= new VirtualIpSwitch(Server, rpc.Commands, Logger);

    public ProxySettings Proxies => field ??= new ProxySettings(Environment.GetEnvironmentVariable);

    public ClusterState State => Server.Store.Current;

    public TimeProvider Time => Server.Time;

    /// <summary>The monotonic time, as the cores take it.</summary>
    public TimeSpan Now => Time.GetElapsedTime(0);

    /// <inheritdoc cref="IPeeringStreams.LockRecordsAsync"/>
    public async ValueTask<IDisposable> LockRecordsAsync()
    {
        await _records.WaitAsync();
        return new SemaphoreHold(_records);
    }

    /// <returns>The error, or null.</returns>
    public async Task<string?> ApplyAsync(ICommandRequest command)
    {
        CommandProposer commands = rpc.Commands;
        ProposalResult result = await (command switch
        {
            TxnRequest request => commands.ProposeAsync(request),
            TrustBundleWriteRequest request => commands.ProposeAsync(request),
            TrustBundleDeleteRequest request => commands.ProposeAsync(request),
            PeeringWriteRequest request => commands.ProposeAsync(request),
            PeeringSecretsRequest request => commands.ProposeAsync(request),
            PeeringTerminateRequest request => commands.ProposeAsync(request),
            PeeringDeleteRequest request => commands.ProposeAsync(request),
            SystemMetadataRequest request => commands.ProposeAsync(request),
            _ => throw new ArgumentException($"{command.GetType().Name} is not a peering command", nameof(command)),
        });
        return ProposalError.Describe(result) ?? (result.Value is TxnResponse { Errors: [var first, ..] } ? first.What : null);
    }

    /// <summary>Applies commands in order, a few at a time, so that a large import does not delay other writes for long.</summary>
    /// <returns>The first error, or null. Commands after a failed one may have been applied, and none is in flight.</returns>
    public async Task<string?> ApplyAllAsync(IEnumerable<ICommandRequest> commands)
    {
        const int InFlightMax = 4;
        foreach (ICommandRequest[] group in commands.Chunk(InFlightMax))
        {
            if ((await Task.WhenAll(group.Select(ApplyAsync))).OfType<string>().FirstOrDefault() is { } error) return error;
        }

        return null;
    }

    /// <summary>Returns the TLS versions and cipher suites of the gRPC port, with certificates from the mesh instead of files.</summary>
    public TlsSettings CreateTlsSettings(AutoConfigCertificates certificates)
    {
        TlsConfig tls = Server.Config.Tls.OwnGrpc ?? Server.Config.Tls;
        return new TlsSettings { MinVersion = tls.MinVersion, CipherSuites = tls.CipherSuites, AutoConfigCertificates = certificates };
    }
}

/// <summary>Releases a semaphore that its creator has entered. Must be disposed exactly once.</summary>
internal sealed class SemaphoreHold(SemaphoreSlim semaphore) : IDisposable
{
    public void Dispose() => semaphore.Release();
}
