using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

/// <summary>
/// Follows one event stream until it is disposed, and resumes it after every failure. The derived class holds the result, which a
/// failure never changes. Positions are opaque and never compared, so an index that a restore moves backwards needs no handling.
/// </summary>
/// <param name="subject">What the stream follows, for messages.</param>
internal abstract class StreamWatch(AgentClient agent, string path, string subject, ILogger logger) : IDisposable
{
    /// <summary>The agent sends a comment every 15 seconds, so a connection that is silent for this long is dead.</summary>
    internal static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(45);

    /// <summary>Limits how often a busy stream reads the token file.</summary>
    private static readonly TimeSpan s_tokenCheckInterval = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _disposal = new();

    /// <summary>Completes with the first result, or with an error that waiting would not fix.</summary>
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly long _createdAt = agent.Time.GetTimestamp();
    private volatile ILogger _logger = logger;
    private volatile ConsulAgentException? _error;
    private volatile bool _hasResult;
    private string? _lastEventId;
    private string? _lastToken;
    private int _failures;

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
    /// <exception cref="ConsulAgentException">There is no result yet.</exception>
    public async Task WaitForResultAsync(CancellationToken cancellation)
    {
        if (_hasResult) return;
        AgentSettings settings = agent.GetSettings();
        TimeSpan remaining = settings.Timeout - agent.Time.GetElapsedTime(_createdAt);
        if (remaining > TimeSpan.Zero)
            await _settled.Task.WaitAsync(remaining, agent.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        ConsulAgentException? error = _error;
        if (_hasResult) return;
        string cause = error?.Message ?? $"The agent at {settings} sent no result within {settings.Timeout.TotalSeconds:0.#} s.";
        throw new ConsulAgentException($"Cannot read {subject}. {cause}", error?.StatusCode, error);
    }

    public void Dispose()
    {
        _disposal.Cancel();
        _settled.TrySetResult();
    }

    protected static T Parse<T>(byte[] data, JsonTypeInfo<T> type) =>
        JsonSerializer.Deserialize(data, type) ?? throw new JsonException("The event's data is null.");

    /// <summary>Replaces the state with the data of a <c>resync</c> event.</summary>
    protected abstract void ApplyResync(byte[] data);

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
                await FollowAsync().ConfigureAwait(false);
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

    /// <summary>Reads one response. Returns if the token has changed, and throws if the response ends.</summary>
    private async Task FollowAsync()
    {
        string? token = agent.GetSettings().ReadToken();
        // A new token may read other keys or nodes, so it starts with a resync.
        if (token != _lastToken) (_lastToken, _lastEventId) = (token, null);
        var request = new AgentRequest(HttpMethod.Get, path)
        {
            Token = token,
            LastEventId = _lastEventId,
            Completion = HttpCompletionOption.ResponseHeadersRead,
        };
        using HttpResponseMessage response = await agent.SendAsync(request, _disposal.Token).ConfigureAwait(false);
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
            ConsulAgentException { StatusCode: HttpStatusCode.NotFound } missing =>
                new($"The agent has no event streams; it must run Consul.Fast. {missing.Message}", missing.StatusCode),
            ConsulAgentException known => known,
            OperationCanceledException => new($"The agent sent nothing for {IdleTimeout.TotalSeconds} s."),
            JsonException => new($"The agent sent an invalid event: {exception.Message}", innerException: exception),
            _ => new($"The stream failed: {exception.Message}", innerException: exception),
        };
        // An outage logs each cause once, and not each retry.
        if (error.Message != _error?.Message) _logger.StreamFailed(subject, error.Message);
        _error = error;
        if (error.IsTransient) return;
        // The agent may have rejected the position.
        _lastEventId = null;
        _settled.TrySetResult();
    }
}
