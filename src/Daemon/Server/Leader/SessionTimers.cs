using System.Collections.Concurrent;
using System.Diagnostics;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// The leader's session TTL timers. A session that is not renewed within twice its TTL is destroyed. The timers are in memory only, so a
/// new leader resets them all. Thread safe.
/// </summary>
internal sealed class SessionTimers(
    StateStore store, CommandProposer commands, TimerWheel timers, ILogger logger, IMetrics? metrics = null) : ISessionTimers
{
    /// <summary>A TTL is a lower bound. Doubling it gives a grace period to clients that renew at the last moment.</summary>
    private const int TtlMultiplier = 2;

    private const int MaxAttempts = 6;
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BackoffMax = TimeSpan.FromSeconds(160);

    private readonly ConcurrentDictionary<string, SessionTimer> _sessions = new(StringComparer.Ordinal);

    public int Count => _sessions.Count;

    /// <summary>Starts a timer for every session in the state store. Called on gaining leadership.</summary>
    public void Start()
    {
        foreach (Session session in store.Current.Sessions(null).Value) Reset(session);
    }

    /// <summary>Cancels all timers. Called on losing leadership.</summary>
    public void Stop()
    {
        foreach (string id in _sessions.Keys) Clear(id);
    }

    public void Reset(Session session)
    {
        if (!GoDuration.TryParse(session.Ttl.Length == 0 ? "0" : session.Ttl, out long ttlNs, out _) || ttlNs <= 0) return;
        SessionTimer timer = _sessions.GetOrAdd(session.Id, static (id, owner) => new SessionTimer(owner, id), this);
        timers.Schedule(timer, GoDuration.ToTimeSpan(ttlNs) * TtlMultiplier);
    }

    public void Clear(string sessionId)
    {
        if (_sessions.TryRemove(sessionId, out SessionTimer? timer)) timers.Cancel(timer);
    }

    private async Task ExpireAsync(SessionTimer timer)
    {
        if (!_sessions.TryGetValue(timer.SessionId, out SessionTimer? current) || !ReferenceEquals(current, timer)) return;
        Session? session = store.Current.Session(timer.SessionId, null).Value;
        if (session is null)
        {
            // The session was already destroyed, for example by a failed health check.
            Clear(timer.SessionId);
            return;
        }

        long start = Stopwatch.GetTimestamp();
        string? error = await DestroyAsync(session.Id);
        metrics?.MeasureSince("session_ttl.invalidate", start);
        if (error is null)
        {
            ServerLog.SessionExpired(logger, session.Id);
            Clear(timer.SessionId);
            return;
        }

        ServerLog.SessionDestroyFailed(logger, session.Id, error);
        if (++timer.FailedAttempts < MaxAttempts)
            timers.Schedule(timer, Backoff.ForRetry(timer.FailedAttempts, InitialBackoff, BackoffMax));
        else Clear(timer.SessionId);
    }

    /// <summary>Returns the error, or null on success. An exception counts as an error, so that the expiry is retried.</summary>
    private async Task<string?> DestroyAsync(string sessionId)
    {
        try
        {
            var destroy = new SessionRequest { Op = SessionRequest.Destroy, Session = new Session { Id = sessionId } };
            return (await commands.ProposeAsync(destroy)).Error;
        }
        catch (Exception ex)
        {
            BackgroundTask.LogFailure(logger, ex, "session expiry");
            return ex.Message;
        }
    }

    private sealed class SessionTimer(SessionTimers owner, string sessionId) : TimerEntry
    {
        public string SessionId { get; } = sessionId;

        public int FailedAttempts { get; set; }

        protected override void OnTimer() =>
            ThreadPool.UnsafeQueueUserWorkItem(static timer => _ = timer.RunAsync(), this, preferLocal: false);

        private async Task RunAsync() => await owner.ExpireAsync(this);
    }
}
