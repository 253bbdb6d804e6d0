using System.Net;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// Obtains a certificate for a client agent that has no valid one, by trying each server in turn over TLS without a client certificate.
/// </summary>
/// <param name="kind">The enrollment method's name in logs.</param>
internal abstract class Enrollment(
    string kind, IReadOnlyList<string> dnsNames, IReadOnlyList<IPAddress> addresses, AgentConfig config, IServerDiscovery discovery,
    TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_backoffMax = TimeSpan.FromMinutes(10);

    /// <summary>The names and addresses that the certificate is requested for.</summary>
    public LeafRequest Names => new()
    {
        Node = Config.Node.Name,
        DnsNames = ["localhost", .. dnsNames],
        Addresses = [IPAddress.Loopback, IPAddress.IPv6Loopback, .. addresses],
    };

    public INetwork Network { get; init; } = SystemNetwork.Instance;

    protected AgentConfig Config { get; set; } = config;

    protected ILogger Logger => logger;

    protected TimeProvider Time => time;

    /// <summary>Returns the initial certificate and its key. Retries until a server signs it.</summary>
    /// <exception cref="OperationCanceledException">The agent is shutting down.</exception>
    /// <exception cref="ConfigException">A server's reply is unusable, and retrying would not help.</exception>
    public virtual Task<SignedResponse> FirstAsync(TlsSource tls, CancellationToken cancellation) =>
        RetryAsync(tls, static () => null, s_backoffMax, cancellation);

    /// <summary>Returns a certificate from the previous run to use until the servers issue a new one, or null if there is none.</summary>
    public virtual Task<SignedResponse?> RestoreAsync() => Task.FromResult<SignedResponse?>(null);

    /// <summary>Retries until a server signs a certificate.</summary>
    /// <param name="known">Returns a server from the gossip pool, or null.</param>
    /// <inheritdoc cref="FirstAsync" path="/exception"/>
    public async Task<SignedResponse> RetryAsync(
        TlsSource tls, Func<IPEndPoint?> known, TimeSpan maxBackoff, CancellationToken cancellation)
    {
        var backoff = new Backoff(TimeSpan.FromSeconds(1), maxBackoff);
        TimeSpan delay = TimeSpan.Zero;
        while (true)
        {
            if (await TryAsync(tls, known(), cancellation) is { } signed) return signed;
            CertificateLog.WillRetry(logger, kind, delay);
            await Task.Delay(delay * (1 + (Random.Shared.NextDouble() / 4)), time, cancellation);
            delay = backoff.Next();
        }
    }

    /// <summary>Tries each server once. If none signs the certificate, logs the errors and returns null.</summary>
    /// <param name="known">A server from the gossip pool, tried before the configured servers.</param>
    /// <inheritdoc cref="FirstAsync" path="/exception"/>
    public async Task<SignedResponse?> TryAsync(TlsSource tls, IPEndPoint? known, CancellationToken cancellation)
    {
        using SigningKey key = SigningKey.Create();
        string datacenter = Config.Node.Datacenter;
        // The trust domain is unknown until a server replies.
        string csr = SigningRequest.Create(new SpiffeAgent("unknown", datacenter, Names.Node), key, Names.DnsNames, Names.Addresses);
        List<IPEndPoint> servers = known is null ? [] : [known];
        servers.AddRange(await FindServersAsync(new EnrollmentServers(kind, Config.Ports.Server, discovery, logger), cancellation));
        if (servers.Count == 0) CertificateLog.NoServers(logger, kind, HostsKey);
        using var timers = new TimerWheel(time);
        var dialer = new RpcDialer(ServerDialers.Create(Config, tls, Network));
        await using var pool = new RpcPool(dialer, new RpcPoolSettings { Datacenter = datacenter }, timers, logger);
        foreach (IPEndPoint server in servers.Distinct())
        {
            if (await RequestAsync(pool, server, csr, key.Export(), cancellation) is { } signed) return signed;
        }

        return null;
    }

    /// <summary>Called when the agent switches to a renewed certificate or new roots.</summary>
    public virtual Task RenewedAsync(IssuedCert certificate, RpcResult<IndexedCARoots> roots) => Task.CompletedTask;

    /// <summary>The config key that lists the servers.</summary>
    protected abstract string HostsKey { get; }

    /// <summary>Resolves the servers that <see cref="HostsKey"/> lists.</summary>
    protected abstract Task<List<IPEndPoint>> FindServersAsync(EnrollmentServers servers, CancellationToken cancellation);

    /// <summary>Requests a certificate from one server. On failure, logs the error and returns null.</summary>
    /// <param name="key">The private key, which is attached to the result and never sent to the server.</param>
    protected abstract Task<SignedResponse?> RequestAsync(
        RpcPool pool, IPEndPoint server, string csr, string key, CancellationToken cancellation);

    /// <summary>Sends an RPC to one server. On failure, logs the error and returns null.</summary>
    protected async Task<TReply?> CallAsync<TRequest, TReply>(
        RpcPool pool, IPEndPoint server, InsecureMethod<TRequest, TReply> method, TRequest request, CancellationToken cancellation)
        where TReply : class
    {
        var address = new RpcServerAddress(Config.Node.Datacenter, "", server, ProtocolVersion: 2);
        RpcResult<TReply> response = await InsecureMethods.CallAsync(pool, address, method, request, time, cancellation);
        cancellation.ThrowIfCancellationRequested();
        if (response.Error is null) return response.Value;
        CertificateLog.NotSigned(logger, method.Name, server, response.Error);
        return null;
    }
}
