using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Xds.Watches;

/// <summary>The loop of a source that reads from the servers. A failed read keeps the last value, unless the token was denied.</summary>
internal sealed class SourceLoop(ISourceSink sink, TimeProvider time, CancellationToken stop)
{
    /// <summary>The longest wait for a change. It costs no RPC, and each wait ends with a check of the token's permissions.</summary>
    public static readonly TimeSpan Wait = TimeSpan.FromMinutes(1);

    private static readonly BackoffPolicy s_backoff = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(10), Jitter: 0.5);

    /// <summary>The interval for data that has no blocking query; null if reads block.</summary>
    public TimeSpan? PollInterval { get; init; }

    /// <summary>Returns the value that an error stands for, or null if the error is a failure.</summary>
    public Func<string, object?>? Fallback { get; init; }

    /// <summary>The value for a token that lacks the permission; null if the source is then rejected.</summary>
    public object? DeniedValue { get; init; }

    /// <param name="read">Returns a result with a higher index than its argument, or the current result after <see cref="Wait"/>.</param>
    /// <param name="select">Returns the source's value for a reply.</param>
    /// <param name="same">Returns whether two replies have the same content.</param>
    public Task RunAsync<T>(Func<ulong, ValueTask<RpcResult<T>>> read, Func<T, object?> select, Func<T, T, bool> same)
    {
        var loop = new QueryLoop(s_backoff, time, stop) { Interval = PollInterval };
        RpcResult<T>? last = null;
        return loop.FollowAsync(read, Apply, error =>
        {
            if (HandleError(error, hasValue: last is not null)) (last, loop.Index) = (null, 0);
        });

        ValueTask<string?> Apply(RpcResult<T> reply)
        {
            if (last is not { } previous || !same(previous.Value, reply.Value)) sink.Set(select(reply.Value));
            last = reply;
            return default;
        }
    }

    /// <summary>Returns whether the error is about the query itself. Any other error may be an outage.</summary>
    private static bool RejectsQuery(string error) =>
        RpcErrors.IsTokenNotFound(error) || PrimaryRouting.IsMeshDisabled(error) || DiscoveryChainMethods.IsCompileError(error)
        || SpiffeParser.IsFormatError(error);

    /// <returns>Whether the last value was replaced.</returns>
    private bool HandleError(string error, bool hasValue)
    {
        if (Fallback?.Invoke(error) is { } fallback)
        {
            sink.Set(fallback);
            return true;
        }

        // A deleted token keeps its values until the proxy switches to another token: dropping each would dismantle a running proxy.
        bool isDenied = RpcErrors.IsPermissionDenied(error), isRejected = isDenied || (!hasValue && RejectsQuery(error));
        if (isDenied && DeniedValue is not null) sink.Set(DeniedValue);
        else if (isRejected) sink.Reject();
        sink.ReportFailure(error);
        return isRejected;
    }
}
