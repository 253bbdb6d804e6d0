using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// A session while its request sleeps. Awaiting it gives the ended call for the handler, or null when another watch's answer was sent.
/// </summary>
internal sealed class DirectWatch(DirectSession session, ParkedQuery call) : INotifyCompletion
{
    private Action? _continuation;
    private bool _isAnswered;

    public bool IsCompleted => false;

    public DirectWatch GetAwaiter() => this;

    public void OnCompleted(Action continuation)
    {
        _continuation = continuation;
        call.OnEnded(Wake);
    }

    public ParkedQuery? GetResult() => _isAnswered ? null : call;

    /// <summary>Whether its handler would write these bytes.</summary>
    public bool Fits(SharedResponse answer) => session.MayShare && answer.IsFor(call, session.Unread.Span);

    /// <summary>Sends an answer that <see cref="Fits"/>.</summary>
    public void Send(SharedResponse answer) => session.Output.Repeat(answer.Bytes);

    /// <summary>Ends the request that was sent this answer.</summary>
    public void End(SharedResponse answer)
    {
        session.EndShared(answer, call.Start);
        _isAnswered = true;
    }

    /// <summary>The session goes on, on this thread.</summary>
    public void GoOn() => _continuation!();

    private void Wake()
    {
        call.TakeResult();
        if (!WakeBatch.TryAdd(this)) GoOn();
    }
}
