using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

/// <summary>
/// Follows one event stream until it is disposed, and resumes it after every failure. The derived class holds the result, which a
/// failure never changes. Positions are opaque and never compared, so an index that a restore moves backwards needs no handling. With
/// Consul, which has no event streams, it sends blocking queries.
/// </summary>
/// <param name="path">The path and query of the list, which the stream has after <c>stream/</c>.</param>
/// <param name="subject">What the stream follows, for messages.</param>
internal abstract class StreamWatch(AgentClient agent, string path, string subject, ILogger logger) : IDisposable
{
    /// <summary>The start of an agent's error if its server has no event streams.</summary>
    private const string ServerLacksStreams = "Change streams are not supported by a server";

    /// <summary>Part of an agent's error for a datacenter group, which supports only blocking queries.</summary>
    private const string GroupLacksStreams = "is a datacenter group";

    /// <summary>The agent sends a comment every 15 seconds, so a connection that is silent for this long is dead.</summary>
    internal static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(45);

    /// <summary>Limits how often a busy stream reads the token file.</summary>
    private static readonly TimeSpan s_tokenCheckInterval = TimeSpan.FromSeconds(10);

    /// <summary>How long a caller that can do without a result waits for an agent that neither responds nor fails.</summary>
    internal static readonly TimeSpan BriefWait = TimeSpan.FromSeconds(3);

    /// <summary>How long blocking queries continue before a stream is tried again, because the servers may have been migrated.</summary>
    internal static readonly TimeSpan StreamRetryInterval = TimeSpan.FromMinutes(5);

    /// <summary>Bounds the rate of blocking queries, each of which transfers the whole list.</summary>
    private static readonly TimeSpan s_queryInterval = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _disposal = new();

    /// <summary>Completes with the first result, or with an error that waiting would not fix.</summary>
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes with the first result, or with any error.</summary>
    private readonly TaskCompletionSource _attempted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _createdAt = agent.Time.GetTimestamp();
    private volatile ILogger _logger = logger;
    private volatile ConsulAgentException? _error;
    private volatile bool _hasResult;
    private string? _lastEventId;
    private string? _lastToken;
    private int _failures;
    private bool _lacksStreams;

    protected bool HasResult => _hasResult;

    protected ILogger Logger => _logger;

    /// <summary>Starts without the caller's execution context, which may belong to a request.</summary>
    public void Start() => ThreadPool.UnsafeQueueUserWorkItem(static watch => _ = watch.RunAsync(), this, preferLocal: false);

    /// <summary>Replaces the logger, and reports a current failure to the new one.</summary>
    public void SetLogger(ILogger replacement)
    {
        _logger = replacement;
        if (_error is { } error) replacement.StreamFailed(subject, error.Message);
    }

    /// <summary>Waits for the first result, but no longer than the agent's timeout from the creation of the watch.</summary>
    /// <param name="isBrief">Whether to give up at the first error, or after <see cref="BriefWait"/>.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="ConsulAgentException">There is no result yet.</exception>
    public async Task WaitForResultAsync(bool isBrief, CancellationToken cancellation)
    {
        if (_hasResult) return;
        AgentSettings settings = agent.GetSettings();
        TimeSpan limit = isBrief && BriefWait < settings.Timeout ? BriefWait : settings.Timeout;
        TimeSpan remaining = limit - agent.Time.GetElapsedTime(_createdAt);
        Task done = isBrief ? _attempted.Task : _settled.Task;
        if (remaining > TimeSpan.Zero)
            await done.WaitAsync(remaining, agent.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        ConsulAgentException? error = _error;
        if (_hasResult) return;
        string cause = error?.Message ?? $"The agent at {settings} sent no result within {limit.TotalSeconds:0.#} s.";
        throw new ConsulAgentException($"Cannot read {subject}. {cause}", error?.StatusCode, error);
    }

    public void Dispose()
    {
        _disposal.Cancel();
        _attempted.TrySetResult();
        _settled.TrySetResult();
    }

    protected static T Parse<T>(byte[] data, JsonTypeInfo<T> type) =>
        JsonSerializer.Deserialize(data, type) ?? throw new JsonException("The event's data is null.");

    /// <summary>Replaces the state with the data of a <c>resync</c> event.</summary>
    protected abstract void ApplyResync(byte[] data);

    /// <summary>Replaces the state with the response to an ordinary read.</summary>
    protected abstract void ApplyList(byte[] data);

    /// <summary>Reads the list once and waits for the next poll, unless the watch may hold a connection.</summary>
    /// <returns>False if the watch may hold a connection.</returns>
    protected virtual Task<bool> TryPollAsync(ListQuery query, CancellationToken cancellation) => Task.FromResult(false);

    /// <summary>Publishes the response to an ordinary read.</summary>
    protected void HandleList(byte[] data)
    {
        ApplyList(data);
        _lastEventId = null;
        PublishResult();
        ReportSuccess();
    }

    /// <summary>Applies the data of a <c>change</c> event, which is one commit.</summary>
    protected abstract void ApplyChange(byte[] data);

    /// <summary>Publishes the state if it differs from the last result. Runs the application's callbacks.</summary>
    protected abstract void Publish();

    private async Task RunAsync()
    {
        while (!_disposal.IsCancellationRequested)
        {
            try
            {
                if (await TryPollAsync(new ListQuery(agent, path), _disposal.Token).ConfigureAwait(false)) continue;
                if (!await TryFollowAsync().ConfigureAwait(false)) await QueryAsync().ConfigureAwait(false);
            }
            catch (Exception ex)
            {
                if (_disposal.IsCancellationRequested) return;
                ReportFailure(ex);
                await Task.Delay(Backoff.GetDelay(++_failures), agent.Time, _disposal.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task QueryAsync()
    {
        if (!_lacksStreams) _logger.UsingBlockingQueries(subject);
        _lacksStreams = true;
        var query = new ListQuery(agent, path);
        for (long start = agent.Time.GetTimestamp(); agent.Time.GetElapsedTime(start) < StreamRetryInterval;)
        {
            Task interval = Task.Delay(s_queryInterval, agent.Time, _disposal.Token);
            HandleList(await query.WaitAsync(_disposal.Token).ConfigureAwait(false));
            await interval.ConfigureAwait(false);
        }
    }

    /// <returns>False if there is no event stream for the list.</returns>
    private async Task<bool> TryFollowAsync()
    {
        try
        {
            await FollowAsync().ConfigureAwait(false);
            return true;
        }
        catch (ConsulAgentException ex) when (
            ex.StatusCode == HttpStatusCode.NotFound || ex.Message.Contains(ServerLacksStreams, StringComparison.Ordinal)
            || ex.Message.Contains(GroupLacksStreams, StringComparison.Ordinal))
        {
            return false;
        }
    }

    /// <summary>Reads one response. Returns if the token has changed, and throws if the response ends.</summary>
    private async Task FollowAsync()
    {
        string? token = agent.GetSettings().ReadToken();
        // A new token may read other keys or nodes, so it starts with a resync.
        if (token != _lastToken) (_lastToken, _lastEventId) = (token, null);
        var request = new AgentRequest(HttpMethod.Get, $"stream/{path}".TrimEnd('?'))
        {
            Token = token,
            LastEventId = _lastEventId,
            Completion = HttpCompletionOption.ResponseHeadersRead,
        };
        using HttpResponseMessage response = await agent.SendAsync(request, _disposal.Token).ConfigureAwait(false);
        _lacksStreams = false;
        if (response.Content.Headers.ContentType?.MediaType != "text/event-stream")
            throw new ConsulAgentException("The response is not an event stream; check the agent's address.", response.StatusCode);

        using var idle = new CancellationTokenSource(IdleTimeout, agent.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_disposal.Token, idle.Token);
        Stream body = await response.Content.ReadAsStreamAsync(either.Token).ConfigureAwait(false);
        using var reader = new EventReader(body, AgentClient.MessageBytesMax);
        Action restartIdleTimer = () => idle.CancelAfter(IdleTimeout);
        long tokenCheckedAt = agent.Time.GetTimestamp();
        while (await reader.ReadAsync(restartIdleTimer, either.Token).ConfigureAwait(false) is { } received)
        {
            Handle(received, token);
            if (agent.Time.GetElapsedTime(tokenCheckedAt) < s_tokenCheckInterval) continue;
            tokenCheckedAt = agent.Time.GetTimestamp();
            if (IsReplaced(token)) return;
        }

        throw new ConsulAgentException("The agent ended the stream.");
    }

    private void Handle(StreamEvent received, string? token)
    {
        // If the event cannot be applied, the next request has no position, and starts with a resync.
        string? position = received.Id ?? _lastEventId;
        _lastEventId = null;
        if (received.Type == "resync") ApplyResync(received.Data);
        if (received.Type == "change") ApplyChange(received.Data);
        _lastEventId = position;

        switch (received.Type)
        {
            case "error":
                string reason = Parse(received.Data, AgentJson.Default.StreamError).Error;
                throw new ConsulAgentException($"The agent ended the stream: {AgentClient.Redact(reason, token)}");
            case "resync" or "change":
                PublishResult();
                break;
            case "stale":
                _logger.StreamIsStale(subject);
                break;
            case "current":
                _logger.StreamIsCurrent(subject);
                break;
        }

        ReportSuccess();
    }

    private void ReportSuccess()
    {
        if (_error is not null) _logger.StreamRecovered(subject);
        (_error, _failures) = (null, 0);
    }

    private void PublishResult()
    {
        try
        {
            Publish();
        }
        catch (Exception ex)
        {
            _logger.CallbackFailed(subject, ex);
        }

        _hasResult = true;
        _attempted.TrySetResult();
        _settled.TrySetResult();
    }

    private bool IsReplaced(string? token)
    {
        try
        {
            return agent.GetSettings().ReadToken() != token;
        }
        catch (ConsulAgentException)
        {
            // The open stream still works. If the file stays unreadable, the next connection reports that.
            return false;
        }
    }

    private void ReportFailure(Exception exception)
    {
        ConsulAgentException error = exception switch
        {
            ConsulAgentException known => known,
            OperationCanceledException => new($"The agent sent nothing for {IdleTimeout.TotalSeconds} s."),
            JsonException => new($"The agent sent an invalid event: {exception.Message}", innerException: exception),
            _ => new($"The stream failed: {exception.Message}", innerException: exception),
        };
        // An outage logs each cause once, and not each retry.
        if (error.Message != _error?.Message) _logger.StreamFailed(subject, error.Message);
        _error = error;
        _attempted.TrySetResult();
        if (error.IsTransient) return;
        // The agent may have rejected the position.
        _lastEventId = null;
        _settled.TrySetResult();
    }
}
