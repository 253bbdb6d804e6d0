namespace Consul.Fast.Extensions;

/// <summary>Bounds the connections of service discovery, so that the agent has some left for the host's other programs.</summary>
#pragma warning disable CA1001 // The semaphore has no wait handle, and a poll may end after the cache has been disposed.
internal sealed class ConnectionBudget(int streamsMax)
#pragma warning restore CA1001
{
    internal const int PollsMax = 4;

    private readonly HashSet<ServiceWatch> _streams = [];
    private readonly SemaphoreSlim _polls = new(PollsMax);

    /// <summary>Returns whether a watch may hold a connection. It keeps that permission until <see cref="ReleaseStream"/>.</summary>
    /// <param name="watch">The watch.</param>
    /// <param name="disposal">Cancelled before the watch is released.</param>
    public bool TryTakeStream(ServiceWatch watch, CancellationToken disposal)
    {
        lock (_streams)
        {
            disposal.ThrowIfCancellationRequested();
            return _streams.Contains(watch) || (_streams.Count < streamsMax && _streams.Add(watch));
        }
    }

    public void ReleaseStream(ServiceWatch watch)
    {
        lock (_streams) _streams.Remove(watch);
    }

    /// <inheritdoc cref="ListQuery.PollAsync"/>
    public async Task<byte[]> PollAsync(ListQuery query, bool isCached, CancellationToken cancellation)
    {
        await _polls.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await query.PollAsync(isCached, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _polls.Release();
        }
    }
}
