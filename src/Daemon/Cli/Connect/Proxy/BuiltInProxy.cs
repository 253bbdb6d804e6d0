using System.Net;
using Consul.Fast.Daemon.Cli.Client;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cli.Connect.Proxy;

/// <summary>The built-in proxy. Upstreams can be added at runtime, but existing listeners are never changed or removed.</summary>
internal sealed class BuiltInProxy(ConsulClient client, ILogger logger)
{
    private readonly HashSet<string> _upstreams = new(StringComparer.Ordinal);
    private readonly List<ProxyListener> _listeners = [];
    private MeshIdentity? _identity;
    private Task _following = Task.CompletedTask;
    private Task _serving = Task.CompletedTask;

    /// <summary>Applies each configuration as it arrives, until cancelled. Returns a fatal error, or null on cancellation.</summary>
    public async Task<string?> RunAsync(IAsyncEnumerable<ProxyPlan> plans, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            await foreach (ProxyPlan plan in plans.WithCancellation(cancellation))
            {
                bool isFirst = _identity is null;
                if (isFirst) _following = (_identity = new MeshIdentity(client, plan.Service, logger)).RunAsync(ended.Token);
                foreach (UpstreamPlan upstream in plan.Upstreams) Add(upstream, ended.Token);
                if (!isFirst || plan.Inbound is not { } inbound) continue;
                if (await OpenAsync(plan.Service, inbound, ended.Token) is { } error) return error;
            }

            await Task.Delay(Timeout.InfiniteTimeSpan, cancellation);
            return null;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return null;
        }
        finally
        {
            await ended.CancelAsync();
            foreach (ProxyListener listener in _listeners) listener.Dispose();
            await Task.WhenAll(_following, _serving);
        }
    }

    private async Task<string?> OpenAsync(string service, ProxyInbound inbound, CancellationToken cancellation)
    {
        // Don't listen until the certificates needed to verify clients are available.
        await _identity!.Ready.WaitAsync(cancellation);
        ProxyLog.Ready(logger);
        var listener = new ProxyListener("public listener", logger);
        _listeners.Add(listener);
        if (listener.Listen(inbound.Bind, IPAddress.Any) is { } error) return error;
        var proxy = new InboundProxy(client, _identity, service, inbound, logger);
        _serving = Task.WhenAll(_serving, listener.RunAsync(proxy.ServeAsync, cancellation));
        return null;
    }

    private void Add(UpstreamPlan upstream, CancellationToken cancellation)
    {
        if (!_upstreams.Add(upstream.ToString())) return;
        if (upstream.Peer.Length > 0)
        {
            ProxyLog.UpstreamNotStarted(logger, upstream.ToString(), "the built-in proxy cannot connect to a cluster peer; use Envoy");
            return;
        }

        if (upstream.SocketPath.Length > 0)
        {
            const string NoSockets = "local_bind_socket_path is not supported with this proxy implementation. Can't start upstream.";
            ProxyLog.UpstreamNotStarted(logger, upstream.ToString(), NoSockets);
            return;
        }

        if (upstream.Bind.Port < 1)
        {
            ProxyLog.UpstreamNotStarted(logger, upstream.ToString(), "upstream has no local_bind_port. Can't start upstream.");
            return;
        }

        var listener = new ProxyListener(upstream.ToString(), logger);
        if (listener.Listen(upstream.Bind, IPAddress.Loopback) is { } error)
        {
            ProxyLog.UpstreamNotStarted(logger, upstream.ToString(), error);
            return;
        }

        _listeners.Add(listener);
        _serving = Task.WhenAll(
            _serving, listener.RunAsync(new OutboundProxy(client, _identity!, upstream, logger).ServeAsync, cancellation));
    }
}
