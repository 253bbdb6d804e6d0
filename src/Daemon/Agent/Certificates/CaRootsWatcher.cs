using Consul.Fast.Daemon.Cache;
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
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly BackgroundTask _task = new("CA roots watch", time, logger);

    public void Start() => _task.Start([FollowAsync]);

    public ValueTask DisposeAsync() => _task.StopAsync();

    private async Task FollowAsync(CancellationToken stopping)
    {
        ulong index = 0;
        while (!stopping.IsCancellationRequested)
        {
            var asked = new DcSpecificRequest { MinQueryIndex = index, Cancellation = stopping };
            RpcResult<IndexedCARoots> roots = await cache.RootsAsync(asked);
            bool isNews = roots.Error is null && roots.Meta.Index != index && roots.Value.Roots.Count > 0;
            if (!isNews)
            {
                await Task.Delay(s_pause, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }

            string[] trusted = [.. roots.Value.Roots.Select(static root => root.RootCert)];
            var given = new AutoConfigCertificates("", "", [], trusted);
            if (await tls.TakeAsync(given, verifiesNames: false) is { } unusable)
                CertificateLog.NotUsable(logger, unusable);
            index = roots.Meta.Index;
        }
    }
}
