using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server;

/// <summary>The leader's session TTL timers. Thread safe.</summary>
internal interface ISessionTimers
{
    /// <summary>Starts or restarts a session's timer. Does nothing if the session has no TTL.</summary>
    void Reset(Session session);

    /// <summary>Removes the timer of a destroyed session.</summary>
    void Clear(string sessionId);
}
