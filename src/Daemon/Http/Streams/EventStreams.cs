using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http.Streams;

/// <summary>The agent's event streams and their topics. They share one timer, which runs only while any is open. Thread safe.</summary>
internal sealed class EventStreams : SharedQueries<TopicKey, StreamTopic>, IDisposable
{
    internal const string PermissionsChanged = RpcErrors.PermissionDenied + ": the token's permissions have changed";

    private const string Stopping = "the agent is shutting down";

    private static readonly TimeSpan s_tickInterval = TimeSpan.FromSeconds(1);

    private readonly HashSet<EventStream> _streams = [];
    private readonly DeliveryAuthorizer _authorizer;
    private readonly ITimer _timer;

    public EventStreams(DeliveryAuthorizer authorizer, TimeProvider time, IMetrics metrics, ILogger logger)
    {
        _authorizer = authorizer;
        Time = time;
        Metrics = metrics;
        Logger = logger;
        _timer = time.CreateTimer(static hub => ((EventStreams)hub!).Tick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The number of open streams and of their topics.</summary>
    public (int Streams, int Topics) Counts
    {
        get
        {
            lock (Gate) return (_streams.Count, Count);
        }
    }

    internal TimeProvider Time { get; }

    internal IMetrics Metrics { get; }

    internal ILogger Logger { get; }

    /// <summary>Returns whether a retry may succeed without an operator's intervention.</summary>
    public static bool IsTransient(string error) => ChangeFetcher.IsTransient(error);

    /// <summary>Opens a stream and reads its first events. The caller must run the stream, which closes itself.</summary>
    /// <param name="subject">See <see cref="TopicKey.Subject"/>.</param>
    /// <param name="start">The position of the last event that the client has.</param>
    /// <param name="feed">Used only if the stream is the first of its topic.</param>
    public async ValueTask<RpcResult<EventStream>> OpenAsync(
        string subject, string datacenter, string token, StreamPosition start, IEventFeed feed)
    {
        ResolvedToken? caller = await _authorizer.ResolveAsync(token, datacenter);
        if (caller?.Error is { } unresolved) return RpcResult<EventStream>.Fail(unresolved);
        if (Join(new TopicKey(subject, datacenter, token, caller?.PermissionsVersion), caller, start, feed) is not { } stream)
            return RpcResult<EventStream>.Fail(Stopping);
        bool isOpen = false;
        try
        {
            if (await stream.CatchUpAsync() is { } error) return RpcResult<EventStream>.Fail(error);
            isOpen = true;
            return RpcResult<EventStream>.Ok(stream);
        }
        finally
        {
            if (!isOpen) Close(stream);
        }
    }

    /// <summary>Ends all streams without an error, so that their clients reconnect and resume.</summary>
    public void EndAll()
    {
        foreach (StreamTopic topic in Queries.ToArray()) topic.End();
    }

    public void Dispose()
    {
        Shutdown();
        _timer.Dispose();
    }

    /// <summary>Returns null if a topic's token still has the permissions that the topic started with, otherwise the error.</summary>
    internal async ValueTask<string?> AuthorizeAsync(TopicKey key)
    {
        if (await _authorizer.ResolveAsync(key.Token, key.Datacenter) is not { } caller) return null;
        if (caller.Error is { } error) return error;
        // A slow first lookup leaves the version unknown. The servers still authorize every batch, and resync when the view changes.
        return key.Permissions is null || DeliveryAuthorizer.MayDeliver(key.Permissions, caller) ? null : PermissionsChanged;
    }

    internal void Close(EventStream stream)
    {
        lock (Gate)
        {
            _streams.Remove(stream);
            if (_streams.Count == 0 && !IsShutDown) _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            // No stream is left to be woken, so ending the topic under the lock runs no foreign code.
            if (stream.Topic.Remove(stream)) stream.Topic.End();
            ReportCounts();
        }
    }

    /// <summary>Returns null if the agent is stopping.</summary>
    private EventStream? Join(TopicKey key, ResolvedToken? caller, StreamPosition start, IEventFeed feed)
    {
        lock (Gate)
        {
            if (IsShutDown) return null;
            StreamTopic topic = Find(key, caller) ?? Add(new StreamTopic(this, key, feed), caller);
            var stream = new EventStream(this, topic, start);
            topic.Add(stream);
            _streams.Add(stream);
            if (_streams.Count == 1) _timer.Change(s_tickInterval, s_tickInterval);
            ReportCounts();
            return stream;
        }
    }

    private void ReportCounts()
    {
        Metrics.SetGauge("http.stream.open", _streams.Count);
        Metrics.SetGauge("http.stream.topics", Count);
    }

    private void Tick()
    {
        EventStream[] streams;
        lock (Gate) streams = [.. _streams];
        foreach (StreamTopic topic in Queries) topic.Tick();
        foreach (EventStream stream in streams) stream.Tick();
    }
}
