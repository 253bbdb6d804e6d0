using System.Net;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Mesh;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>How a client agent without a valid certificate gets one: it asks its servers in turn, over TLS without one.</summary>
/// <param name="kind">Its name in the log.</param>
internal abstract class Enrollment(
    string kind, IReadOnlyList<string> dnsNames, IReadOnlyList<IPAddress> addresses, AgentConfig config, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_pauseMax = TimeSpan.FromMinutes(10);

    /// <summary>What the certificate is for.</summary>
    public LeafRequest Names => new()
    {
        Node = Config.Node.Name,
        DnsNames = ["localhost", .. dnsNames],
        Addresses = [IPAddress.Loopback, IPAddress.IPv6Loopback, .. addresses],
    };

    protected AgentConfig Config { get; set; } = config;

    protected ILogger Logger => logger;

    /// <summary>The certificate to begin with, and its key. Asks again and again until a server has signed.</summary>
    /// <exception cref="OperationCanceledException">The agent ends.</exception>
    /// <exception cref="ConfigException">What a server gave cannot be used, and asking again would not help.</exception>
    public virtual async Task<SignedResponse> FirstAsync(TlsContext tls, CancellationToken cancellation)
    {
        TimeSpan pause = TimeSpan.Zero;
        while (true)
        {
            if (await TryAsync(tls, known: null, cancellation) is { } signed) return signed;
            CertificateLog.WillRetry(logger, kind, pause);
            await Task.Delay(pause * (1 + (Random.Shared.NextDouble() / 4)), time, cancellation);
            pause = pause == TimeSpan.Zero ? TimeSpan.FromSeconds(1) : pause * 2 < s_pauseMax ? pause * 2 : s_pauseMax;
        }
    }

    /// <summary>Asks each server once; null when none has signed, and the log says why.</summary>
    /// <param name="known">A server of the pool, to be asked before those of the configuration.</param>
    /// <inheritdoc cref="FirstAsync" path="/exception"/>
    public async Task<SignedResponse?> TryAsync(TlsContext tls, IPEndPoint? known, CancellationToken cancellation)
    {
        using SigningKey key = SigningKey.Create();
        string datacenter = Config.Node.Datacenter;
        // The trust domain comes with the answer.
        string csr = SigningRequest.Create(new SpiffeAgent("unknown", datacenter, Names.Node), key, Names.DnsNames, Names.Addresses);
        List<IPEndPoint> servers = known is null ? [] : [known];
        foreach (ResolvedJoin found in await new JoinAddresses(() => Config.Ports.Server).ResolveAsync(Hosts(), cancellation))
        {
            if (found.Fault is { } fault) CertificateLog.NotResolved(logger, fault);
            servers.AddRange(found.Addresses.Select(static one => one.Address));
        }

        if (servers.Count == 0) CertificateLog.NoServers(logger, kind, HostsKey);
        using var timers = new TimerWheel(time);
        await using var pool = new RpcPool(OwnDialer.Create(Config, tls), new RpcPoolSettings { Datacenter = datacenter }, timers, logger);
        foreach (IPEndPoint server in servers.Distinct())
        {
            if (await AskAsync(pool, server, csr, key.Export(), cancellation) is { } signed) return signed;
        }

        return null;
    }

    /// <summary>The agent goes on with this certificate and these roots.</summary>
    public virtual Task RenewedAsync(IssuedCert certificate, RpcResult<IndexedCARoots> roots) => Task.CompletedTask;

    /// <summary>The setting that names the servers.</summary>
    protected abstract string HostsKey { get; }

    /// <summary>Where servers are, each with or without its port for calls.</summary>
    protected abstract IReadOnlyList<string> Hosts();

    /// <summary>Asks one server; null after the reason is logged.</summary>
    /// <param name="key">Goes with the certificate, and not to the server.</param>
    protected abstract Task<SignedResponse?> AskAsync(
        RpcPool pool, IPEndPoint server, string csr, string key, CancellationToken cancellation);

    /// <summary>Null after the error is logged.</summary>
    protected async Task<TReply?> CallAsync<TRequest, TReply>(
        RpcPool pool, IPEndPoint server, RpcMethodCall<TRequest, RpcResult<TReply>> method, TRequest request,
        CancellationToken cancellation)
        where TReply : class
    {
        var address = new RpcServerAddress(Config.Node.Datacenter, "", server, ProtocolVersion: 2);
        RpcResponse<RpcResult<TReply>> response = await InsecureMethods.CallAsync(pool, address, method, request, time, cancellation);
        cancellation.ThrowIfCancellationRequested();
        if (response.Error is null) return response.Value.Value;
        CertificateLog.NotSigned(logger, method.Name, server, response.Error);
        return null;
    }
}
