using System.Diagnostics;
using System.Text.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>A session of this command's own: kept alive until it is disposed, which ends it and what depends on it.</summary>
internal sealed class HeldSession : IAsyncDisposable
{
    /// <summary>The minimum time for which the servers keep a session without a renewal.</summary>
    public static readonly TimeSpan Ttl = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly ConsulClient _client;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _renewing;

    /// <summary>When the last successful request was sent. The servers restarted the TTL no earlier than that.</summary>
    private long _renewedAt;
    private volatile bool _isInvalidated;
    private bool _disposed;

    private HeldSession(ConsulClient client, string id, long createdAt, TimeSpan renewal, Action<string> failed)
    {
        _client = client;
        _renewedAt = createdAt;
        Id = id;
        _renewing = RenewAsync(renewal, failed);
    }

    public string Id { get; }

    /// <summary>Whether a renewal found that the session no longer exists.</summary>
    public bool IsInvalidated => _isInvalidated;

    /// <summary>The time until the session may expire; zero once it may have, or is known to be gone.</summary>
    public TimeSpan TimeLeft =>
        !_isInvalidated && Ttl - Stopwatch.GetElapsedTime(Volatile.Read(ref _renewedAt)) is { Ticks: > 0 } left ? left : TimeSpan.Zero;

    /// <param name="definition">Writes the members of the session, without its time to live.</param>
    /// <param name="renewal">Time between two renewals.</param>
    /// <param name="failed">Gets the error of a failed renewal, which is tried again.</param>
    /// <exception cref="CallFailedException">With <paramref name="doing"/> in front.</exception>
    public static async Task<HeldSession> CreateAsync(
        ConsulClient client, Action<Utf8JsonWriter> definition, TimeSpan renewal, Action<string> failed, string doing)
    {
        using var body = new MemoryStream();
        using (var json = new Utf8JsonWriter(body, new JsonWriterOptions { Encoder = GoJsonEncoder.Instance }))
        {
            json.WriteStartObject();
            definition(json);
            json.WriteString("TTL", $"{Ttl.TotalSeconds}s");
            json.WriteEndObject();
        }

        long sentAt = Stopwatch.GetTimestamp();
        Reply reply = await client.PutAsync("/v1/session/create", null, new ByteArrayContent(body.ToArray()));
        return reply.TryRead(static root => root.Text("ID"), out string? id, out string error)
            ? new HeldSession(client, id, sentAt, renewal, failed) : throw new CallFailedException(doing + error);
    }

    /// <summary>Ends the session; if the agent does not answer, the servers do it once the time to live is over.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_disposed) return;
        _disposed = true;
        await _stop.CancelAsync();
        await _renewing;
        _stop.Dispose();
        using var late = new CancellationTokenSource(RequestTimeout);
        try
        {
            await _client.SendAsync(HttpMethod.Put, $"/v1/session/destroy/{Id}", null, cancellation: late.Token);
        }
        catch (OperationCanceledException)
        {
            // Its time to live ends it.
        }
    }

    private async Task RenewAsync(TimeSpan renewal, Action<string> failed)
    {
        TimeSpan pause = renewal;
        try
        {
            while (true)
            {
                await Task.Delay(pause, _stop.Token);
                long sentAt = Stopwatch.GetTimestamp();
                Reply reply = await SendRenewalAsync();
                if (reply.Status == 404)
                {
                    _isInvalidated = true;
                    return;
                }

                if (reply.Error is null) Volatile.Write(ref _renewedAt, sentAt);
                else failed(reply.Error);
                pause = reply.Error is null ? renewal : RetryPause;
            }
        }
        catch (OperationCanceledException)
        {
            // Disposed.
        }
    }

    /// <summary>Times out, so that one dead connection does not use up the whole TTL.</summary>
    private async Task<Reply> SendRenewalAsync()
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        timeout.CancelAfter(RequestTimeout);
        try
        {
            return await _client.SendAsync(HttpMethod.Put, $"/v1/session/renew/{Id}", null, cancellation: timeout.Token);
        }
        catch (OperationCanceledException) when (!_stop.IsCancellationRequested)
        {
            return Reply.Unreachable($"the agent did not respond within {RequestTimeout.TotalSeconds}s");
        }
    }
}
