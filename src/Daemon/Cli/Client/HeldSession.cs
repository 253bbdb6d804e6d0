using System.Diagnostics;
using System.Text.Json;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>
/// A session owned by this command and renewed in the background. Disposing destroys the session, which releases or deletes the keys it
/// holds.
/// </summary>
internal sealed class HeldSession : IAsyncDisposable
{
    /// <summary>The session TTL: the minimum time that the session survives without a renewal.</summary>
    public static readonly TimeSpan Ttl = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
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

    /// <summary>The time until the session may expire. Zero if it may already have expired or is known to be invalidated.</summary>
    public TimeSpan TimeLeft =>
        !_isInvalidated && Ttl - Stopwatch.GetElapsedTime(Volatile.Read(ref _renewedAt)) is { Ticks: > 0 } left ? left : TimeSpan.Zero;

    /// <param name="definition">Writes the session's JSON fields, except the TTL.</param>
    /// <param name="renewal">The interval between renewals.</param>
    /// <param name="failed">Called with the error when a renewal fails. The renewal is retried.</param>
    /// <exception cref="CallFailedException">The request failed. The message is prefixed with <paramref name="doing"/>.</exception>
    public static async Task<HeldSession> CreateAsync(
        ConsulClient client, Action<Utf8JsonWriter> definition, TimeSpan renewal, Action<string> failed, string doing)
    {
        byte[] body = JsonBytes.EncodeObject(
            json =>
            {
                definition(json);
                json.WriteString("TTL", $"{Ttl.TotalSeconds}s");
            },
            JsonLayout.Compact);
        long sentAt = Stopwatch.GetTimestamp();
        Reply reply = await client.PutAsync("/v1/session/create", null, new ByteArrayContent(body));
        return reply.TryRead(static root => root.Text("ID"), out string? id, out string error)
            ? new HeldSession(client, id, sentAt, renewal, failed) : throw new CallFailedException(doing + error);
    }

    /// <summary>Destroys the session. If the agent does not respond, the session expires after its TTL.</summary>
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
            // The session will expire after its TTL.
        }
    }

    private async Task RenewAsync(TimeSpan renewal, Action<string> failed)
    {
        TimeSpan delay = renewal;
        try
        {
            while (true)
            {
                await Task.Delay(delay, _stop.Token);
                long sentAt = Stopwatch.GetTimestamp();
                Reply reply = await SendRenewalAsync();
                if (reply.Status == 404)
                {
                    _isInvalidated = true;
                    return;
                }

                if (reply.Error is null) Volatile.Write(ref _renewedAt, sentAt);
                else failed(reply.Error);
                delay = reply.Error is null ? renewal : RetryInterval;
            }
        }
        catch (OperationCanceledException)
        {
            // Disposed.
        }
    }

    /// <summary>Sends one renewal with a timeout, so that a dead connection cannot consume the whole TTL.</summary>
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
