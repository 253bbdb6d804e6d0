using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// Watches the Connect CA roots and adds them to a server's trusted CAs, so that the server trusts the agent certificates it issues.
/// </summary>
internal sealed class CaRootsWatcher(AgentCache cache, AgentTls tls, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private static readonly BackoffPolicy s_backoff = BackoffPolicy.Constant(TimeSpan.FromSeconds(1));

    private readonly BackgroundTask _task = new("CA roots watch", time, logger);
    private volatile QueryLoop? _loop;

    public void Start() => _task.Start([FollowAsync]);

    /// <summary>Retries a failed query without its delay, during which the server would reject every agent. Does not block.</summary>
    public void OnLeaderFound() => _loop?.SkipDelay();

    public ValueTask DisposeAsync() => _task.StopAsync();

    private Task FollowAsync(CancellationToken stopping)
    {
        QueryLoop loop = _loop = new QueryLoop(s_backoff, time, stopping);
        // Failures are not logged, because they are expected until the CA is initialized.
        return loop.FollowAsync(
            index => cache.RootsAsync(new() { MinQueryIndex = index, Cancellation = stopping }), TrustAsync, static _ => { });

        async ValueTask<string?> TrustAsync(RpcResult<IndexedCARoots> roots)
        {
            if (roots.Value.Roots.Count == 0) return "the CA has no roots yet";
            if (roots.Meta.Index == loop.Index) return null;
            var trusted = new AutoConfigCertificates("", "", [], [.. roots.Value.Roots.Select(static root => root.RootCert)]);
            if (await tls.TakeAsync(trusted, verifiesNames: false) is { } unusable) CertificateLog.NotUsable(logger, unusable);
            return null;
        }
    }
}
