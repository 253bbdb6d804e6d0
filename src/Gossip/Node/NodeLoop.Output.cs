using System.Net;
using System.Text;
using System.Threading.Channels;
using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Serf;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Transport;
using Consul.Fast.Net.Datagrams;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Gossip.Node;

// Implements the core's outputs. These are called from inside the core, so they must not call back into it.
internal sealed partial class NodeLoop : IGossipOutput
{
    private readonly PoolEventQueue _events;
    private readonly Queue<(QueryId Id, KeyOperation Operation, byte[] Key)> _keyQueries = new();
    private readonly Dictionary<long, TaskCompletionSource<Completion>> _commands = [];
    private readonly Dictionary<long, TaskCompletionSource<KeyCollection?>> _keyRuns = [];
    private readonly Dictionary<QueryId, PoolQuery> _queries = [];
    private PacketHead _head;
    private uint _pingSeqNo;

    public ChannelReader<PoolEvent> Events => _events;

    void IGossipOutput.BeginPacket(in PacketHead head)
    {
        _head = head;
        _pingSeqNo = 0;
        _writer.Begin();
    }

    void IGossipOutput.Add(in Ping message)
    {
        _pingSeqNo = message.SeqNo;
        _writer.Add(message);
    }

    void IGossipOutput.Add(in IndirectPing message) => _writer.Add(message);

    void IGossipOutput.Add(in AckResp message) => _writer.Add(message);

    void IGossipOutput.Add(in NackResp message) => _writer.Add(message);

    void IGossipOutput.Add(in Suspect message) => _writer.Add(message);

    void IGossipOutput.Add(in Alive message) => _writer.Add(message);

    void IGossipOutput.Add(in Dead message) => _writer.Add(message);

    void IGossipOutput.AddUser(ReadOnlyMemory<byte> message)
    {
        if (_head.Urgency != Urgency.Response) _options.Metrics.AddSample("serf.msgs.sent", message.Length);
        _writer.AddUser(message.Span);
    }

    void IGossipOutput.EndPacket()
    {
        // Failing to broadcast to an unreachable member does not indicate a local error.
        if (_writer.TryEnd(_head.HasChecksum, out ReadOnlyMemory<byte> datagram)
            && AddressConversion.TryToPeer(_head.Target, out PeerAddress peer))
        {
            _sender.Add(_head.Urgency, peer, datagram.Span, _pingSeqNo);
        }
        else
        {
            _sender.NoteUnsent(_pingSeqNo, isLocalError: false);
        }
    }

    void IGossipOutput.OpenStream(in StreamRequest request)
    {
        bool isPing = request.Kind == StreamKind.Ping;
        TimeSpan timeout = isPing ? request.Deadline - Now : _options.Swim.StreamTimeout;
        if (timeout <= TimeSpan.Zero) return;
        byte[] bytes = isPing ? _streamWriter.Write(request.Ping).ToArray() : [];
        OutgoingStream stream = new(
            request.Token, request.Command, request.Kind, AddressConversion.ToShownEndPoint(request.Target), request.IsJoin, bytes,
            request.Ping.SeqNo, timeout, request.IsPullOnly, request.IsReconnect ? Text(request.Node) : null);
        ThreadPool.UnsafeQueueUserWorkItem(static pair => _ = pair.Loop.RunStreamAsync(pair.Stream), (Loop: this, Stream: stream), false);
    }

    void IGossipOutput.StatusChanged(in MemberView member)
    {
        if (Members.Find(Text(member.Name)) is { } known) Members = Members.With(known with { Status = member.Status });
    }

    void IGossipOutput.Member(in MemberNotice notice)
    {
        Member member = MemberConversion.From(notice.Member);
        bool hasMoved = Members.Find(member.Name) is { } known && (known.Port != member.Port || !known.Address.Equals(member.Address));
        Members = notice.Change == MemberChange.Reap ? Members.Without(member) : Members.With(member);
        IPEndPoint address = new(member.Address, member.Port);
        switch (notice.Change)
        {
            case MemberChange.Join:
                Log.MemberJoin(_logger, member.Name, member.Address);
                _snapshot?.Alive(member.Name, address);
                break;
            case MemberChange.Leave:
                Log.MemberLeave(_logger, member.Name, member.Address);
                _snapshot?.NotAlive(member.Name);
                break;
            case MemberChange.Failed:
                Log.MemberFailed(_logger, member.Name, member.Address);
                _snapshot?.NotAlive(member.Name);
                break;
            case MemberChange.Update:
                Log.MemberUpdate(_logger, member.Name);
                if (hasMoved) _snapshot?.Alive(member.Name, address);
                break;
            default:
                Log.MemberReap(_logger, member.Name);
                break;
        }

        _metrics.OnMemberChanged(notice.Change, member.Name);
        _events.Add(new MemberEvent((MemberEventKind)notice.Change, member));
    }

    void IGossipOutput.UserEvent(in SerfUserEvent message) => _events.Add(
        new UserPoolEvent(message.LTime, Text(message.Name), message.Payload.ToArray(), message.CC));

    void IGossipOutput.Query(in IncomingQuery query)
    {
        QueryId id = query.Id;
        _events.Add(new QueryPoolEvent(id.LTime, Text(query.Name), query.Payload.ToArray(), Text(query.SourceNode))
        {
            Responder = payload => OnLoop(() => _core.Respond(Now, id, payload) switch
            {
                RespondResult.Sent => null,
                RespondResult.TooLarge => "response is larger than allowed",
                _ => "response is past the deadline or was sent already",
            }),
        });
    }

    void IGossipOutput.KeyQuery(in IncomingKeyQuery query) => _keyQueries.Enqueue((query.Id, query.Operation, query.Key.ToArray()));

    void IGossipOutput.QueryAck(QueryId id, ReadOnlyMemory<byte> from)
    {
        if (_queries.TryGetValue(id, out PoolQuery? query)) query.Ack(Text(from));
    }

    void IGossipOutput.QueryResponded(QueryId id, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> payload)
    {
        if (_queries.TryGetValue(id, out PoolQuery? query)) query.Complete(new PoolQueryResponse(Text(from), payload.ToArray()));
    }

    void IGossipOutput.QueryDone(QueryId id)
    {
        if (_queries.Remove(id, out PoolQuery? query)) query.Done();
    }

    void IGossipOutput.KeysCollected(long token, KeyCollection result)
    {
        if (_keyRuns.Remove(token, out TaskCompletionSource<KeyCollection?>? run)) run.TrySetResult(result);
    }

    void IGossipOutput.Completed(in Completion completion)
    {
        _joinFailures.Remove(completion.Token);
        if (_commands.Remove(completion.Token, out TaskCompletionSource<Completion>? command)) command.TrySetResult(completion);
    }

    void IGossipOutput.Record(GossipMetric metric, double value) => _metrics.Record(metric, value);

    void IGossipOutput.Warn(in Warning warning)
    {
        if (warning.Kind == WarningKind.Refuted) _events.Add(new RefutedEvent());
        if (warning.Kind == WarningKind.NameConflict) ReportConflict(warning);
        else if (_logger.IsEnabled(LogLevel.Warning)) LogWarning(warning.Kind, Text(warning.Node), warning.Address.ToString());
    }

    private void LogWarning(WarningKind kind, string name, string address)
    {
        switch (kind)
        {
            case WarningKind.DatagramsLost:
                Log.DatagramsLost(_logger, name, address);
                break;
            case WarningKind.Refuted:
                Log.Refuted(_logger);
                break;
            case WarningKind.ProbeFailed:
                Log.Suspected(_logger, name, address);
                break;
            case WarningKind.DeclaredFailed:
                Log.DeclaredFailed(_logger, name, address);
                break;
            case WarningKind.AliveRejected:
                Log.AliveRejected(_logger, name, address);
                break;
            case WarningKind.AddressRejected:
                Log.AddressRejected(_logger, name, address);
                break;
            case WarningKind.StrayResponse:
                Log.StrayResponse(_logger, name);
                break;
            case WarningKind.QueuePruned:
                Log.QueuePruned(_logger);
                break;
            case WarningKind.RelayTooLarge:
                Log.RelayTooLarge(_logger, name, address);
                break;
            case WarningKind.LeaveNotBroadcast:
                Log.LeaveNotBroadcast(_logger, name);
                break;
            case WarningKind.MergeRejected or WarningKind.IncompatibleVersions:
                // The MergeRejected output logs these, with the reason.
                break;
        }
    }

    private void ReportConflict(in Warning conflict)
    {
        string name = Text(conflict.Node);
        if (Members.Find(name) is not { } known) return;
        IPEndPoint mine = new(known.Address, known.Port);
        string theirs = conflict.Address.ToString();
        Log.AddressConflict(_logger, name, mine, theirs, (int)conflict.State);
        if (name != _options.Name) Log.NameConflict(_logger, name, mine, theirs);
        else Log.OwnNameConflict(_logger, theirs, _options.Serf.ResolveNameConflicts ? "true" : "false");
    }

    void IGossipOutput.NameConflictLost()
    {
        Log.NameLost(_logger, _options.Name);
        _events.Add(new NameLostEvent());
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
