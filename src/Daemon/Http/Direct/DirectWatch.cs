using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// An awaitable for a session whose request is parked. It yields the completed query to render, or null if a shared response
/// has already been sent.
/// </summary>
internal sealed class DirectWatch(DirectSession session, ParkedQuery call) : INotifyCompletion
{
    private Action? _continuation;
    private bool _hasResponded;

    public bool IsCompleted => false;

    public DirectWatch GetAwaiter() => this;

    public void OnCompleted(Action continuation)
    {
        _continuation = continuation;
        call.OnEnded(Wake);
    }

    public ParkedQuery? GetResult() => _hasResponded ? null : call;

    /// <summary>Returns whether this query would render the same bytes as the shared response.</summary>
    public bool Fits(SharedResponse response) => session.MayShare && response.IsFor(call, session.Unread.Span);

    /// <summary>Sends a shared response for which <see cref="Fits"/> returned true.</summary>
    public void Send(SharedResponse response) => session.Output.Repeat(response.Bytes);

    /// <summary>Completes the request after the shared response has been sent.</summary>
    public void End(SharedResponse response)
    {
        session.EndShared(response, call.Start);
        _hasResponded = true;
    }

    /// <summary>Resumes the session on the calling thread.</summary>
    public void Resume() => _continuation!();

    private void Wake()
    {
        call.TakeResult();
        if (!WakeBatch.TryAdd(this)) Resume();
    }
}
