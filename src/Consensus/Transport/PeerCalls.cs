using System.IO.Pipelines;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Wire;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Transport;

/// <summary>
/// Sends single round-trip RPCs: heartbeats, votes, pre-votes and TimeoutNow. Each RPC has exclusive use of a connection, so it never waits
/// behind another RPC or behind log data. Thread safe.
/// </summary>
internal sealed class PeerCalls(PeerDialer dialer, IdleConnections idle, TimeSpan timeout, TimeProvider time)
{
    /// <summary>How long to remember that a peer does not support pre-vote.</summary>
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromMinutes(5);

    private volatile PreVoteKnowledge _preVotes;
    private long _forgetAt;

    private enum PreVoteKnowledge
    {
        Unknown,
        Known,
        NotKnown,
    }

    /// <summary>Sends a request and waits for the reply. Never throws on network errors.</summary>
    public ValueTask<CallResult> RunAsync(RaftRequest request, DialAddress address) => request is PreVoteRequest question
        ? RequestAsync(question, address)
        : CallAsync(output => RequestEncoder.Write(output, request), RaftWire.GetType(request), address);

    /// <summary>Forgets whether the peer supports pre-vote, because it may now run a different binary.</summary>
    public void Forget() => _preVotes = PreVoteKnowledge.Unknown;

    /// <summary>
    /// Sends a pre-vote. A reachable peer without pre-vote support counts as granting: every server rejects a lagging candidate in the real
    /// vote, but a candidate that cannot reach any peer should not increment its term.
    /// </summary>
    private async ValueTask<CallResult> RequestAsync(PreVoteRequest question, DialAddress address)
    {
        if (_preVotes == PreVoteKnowledge.NotKnown && time.GetTickCount() >= Volatile.Read(ref _forgetAt)) Forget();
        switch (_preVotes)
        {
            case PreVoteKnowledge.Unknown:
                return await RequestPreVoteAsync(question, address).ConfigureAwait(false);
            case PreVoteKnowledge.Known:
                CallResult result = await CallAsync(
                    output => RequestEncoder.Write(output, question), RaftRpc.PreVote, address).ConfigureAwait(false);
                if (result.Response is null) Forget();
                return result;
            default:
                CallResult reached = await CallAsync(
                    RequestEncoder.WriteProbe, RaftRpc.RequestVote, address).ConfigureAwait(false);
                if (reached.Error == RaftWire.UnsupportedProtocol) return Granted;
                Forget();
                return reached;
        }
    }

    private static CallResult Granted => new(new PreVoteResponse(0, Granted: true), "");

    /// <summary>
    /// Detects pre-vote support. A peer lacks it if it responds to a probe and then closes the connection on the pre-vote.
    /// </summary>
    private async ValueTask<CallResult> RequestPreVoteAsync(PreVoteRequest question, DialAddress address)
    {
        (PeerConnection? connection, string error) = await dialer.DialAsync(address).ConfigureAwait(false);
        if (connection is null) return CallResult.Failed(error);
        PeerCallResult reply = await ExchangeAsync(connection, RequestEncoder.WriteProbe, RaftRpc.RequestVote).ConfigureAwait(false);
        if (reply.Kind == PeerCallOutcome.Replied)
        {
            reply = await ExchangeAsync(
                connection, output => RequestEncoder.Write(output, question), RaftRpc.PreVote).ConfigureAwait(false);
            if (reply.Kind == PeerCallOutcome.NoByte && !connection.HasTimedOut && !dialer.IsStopping)
            {
                Volatile.Write(ref _forgetAt, time.GetTickCount() + (long)ForgetAfter.TotalMilliseconds);
                _preVotes = PreVoteKnowledge.NotKnown;
                await dialer.CloseAsync(connection).ConfigureAwait(false);
                return Granted;
            }

            if (reply.Kind == PeerCallOutcome.Replied) _preVotes = PreVoteKnowledge.Known;
        }

        await LeaveAsync(connection, reply).ConfigureAwait(false);
        return CallResult.Create(reply);
    }

    /// <summary>
    /// Sends an RPC. An idle connection may be stale, in which case the RPC is retried on a new connection. TimeoutNow is never retried,
    /// because a duplicate would make a peer that is already the leader step down.
    /// </summary>
    private async ValueTask<CallResult> CallAsync(Action<PipeWriter> write, RaftRpc rpc, DialAddress address)
    {
        if (rpc != RaftRpc.TimeoutNow && idle.Take(address.Text) is { } used)
        {
            PeerCallResult reply = await ExchangeAsync(used, write, rpc).ConfigureAwait(false);
            bool stale = reply.Kind == PeerCallOutcome.NoByte && !used.HasTimedOut;
            await LeaveAsync(used, reply).ConfigureAwait(false);
            if (!stale) return CallResult.Create(reply);
        }

        (PeerConnection? connection, string error) = await dialer.DialAsync(address).ConfigureAwait(false);
        if (connection is null) return CallResult.Failed(error);
        PeerCallResult last = await ExchangeAsync(connection, write, rpc).ConfigureAwait(false);
        await LeaveAsync(connection, last).ConfigureAwait(false);
        return CallResult.Create(last);
    }

    private async ValueTask<PeerCallResult> ExchangeAsync(PeerConnection connection, Action<PipeWriter> write, RaftRpc rpc)
    {
        connection.SetReplyTimeout(timeout);
        try
        {
            connection.Send(write);
            return await connection.ReadReplyAsync(rpc).ConfigureAwait(false);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            connection.Abort(exception);
            return PeerCallResult.NoByte with { Error = connection.ReasonText };
        }
        finally
        {
            connection.SetReplyTimeout(null);
        }
    }

    /// <summary>Returns the connection to the idle pool after a complete round trip, and closes it otherwise.</summary>
    private async ValueTask LeaveAsync(PeerConnection connection, PeerCallResult reply)
    {
        bool good = reply.Kind == PeerCallOutcome.Replied && !connection.IsBroken && !dialer.IsStopping;
        if (good && idle.TryKeep(connection)) return;
        await dialer.CloseAsync(connection).ConfigureAwait(false);
    }
}
