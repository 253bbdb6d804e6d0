using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// An awaitable for a session whose request is parked. It yields the completed query to render, or null if a shared response
/// has already been sent. A session reuses its watch, which holds a query only until it is awaited.
/// </summary>
internal sealed class DirectWatch : INotifyCompletion
{
    private readonly DirectSession _session;
    private readonly Action _wake;
    private ParkedQuery? _query;
    private Action? _continuation;

    public DirectWatch(DirectSession session) => (_session, _wake) = (session, Wake);

    public bool IsCompleted => false;

    /// <summary>Returns this watch, to be awaited once for the query.</summary>
    public DirectWatch For(ParkedQuery query)
    {
        _query = query;
        return this;
    }

    public DirectWatch GetAwaiter() => this;

    public void OnCompleted(Action continuation)
    {
        _continuation = continuation;
        _query!.OnEnded(_wake);
    }

    public ParkedQuery? GetResult() => Interlocked.Exchange(ref _query, null);

    /// <summary>Returns whether this query would render the same bytes as the shared response.</summary>
    public bool Fits(SharedResponse response) => _session.MayShare && response.IsFor(_query!, _session.Unread.Span);

    /// <summary>Sends a shared response for which <see cref="Fits"/> returned true.</summary>
    public void Send(SharedResponse response) => _session.Output.Repeat(response.Bytes);

    /// <summary>Completes the request after the shared response has been sent.</summary>
    public void End(SharedResponse response)
    {
        _session.EndShared(response, _query!.Start);
        _query = null;
    }

    /// <summary>Resumes the session on the calling thread.</summary>
    public void Resume() => _continuation!();

    private void Wake()
    {
        _query!.TakeResult();
        if (!WakeBatch.TryAdd(this)) Resume();
    }
}
