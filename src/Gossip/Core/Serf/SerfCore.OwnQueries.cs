using System.Text;
using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Swim;

namespace Consul.Fast.Gossip.Core.Serf;

internal sealed partial class SerfCore
{
    /// <summary>Bounds the burst of a resent query. Its recipients gossip it again, and so reach the remaining members.</summary>
    private const int ResendTargetsMax = 64;

    private readonly List<RunningQuery> _running = [];

    /// <summary>Sends a query to the pool, including this node.</summary>
    /// <returns>False if the encoded query exceeds the size limit.</returns>
    public bool TryQuery(in SerfQueryRequest request, out QueryId id) =>
        TryQuery(request, QueryPurpose.Application, null, 0, out id);

    /// <summary>Runs a key operation on every member. The result is delivered through <see cref="IGossipOutput.KeysCollected"/>.</summary>
    /// <returns>False if the encoded query exceeds the size limit.</returns>
    public bool TryQueryKeys(KeyOperation operation, ReadOnlyMemory<byte> key, byte relayFactor, long token)
    {
        byte[] name = (operation switch
        {
            KeyOperation.Install => InstallKeyQuery,
            KeyOperation.Use => UseKeyQuery,
            KeyOperation.Remove => RemoveKeyQuery,
            _ => ListKeysQuery,
        }).ToArray();
        _context.Scratch.ResetWrittenCount();
        _context.Codec.Encode(new SerfKeyRequest(key), _context.Scratch);
        SerfQueryRequest request = new(name, _context.Scratch.WrittenSpan.ToArray(), default, WantsAck: false, relayFactor, default);
        return TryQuery(request, QueryPurpose.Keys, new KeyCollection { Nodes = Swim.CountAlive() }, token, out _);
    }

    public void OnQueryResponse(in QueryResponse response)
    {
        RunningQuery? query = FindRunning(response.LTime);
        if (query is null || query.Id.Id != response.Id)
        {
            _context.Warn(WarningKind.StrayResponse, response.From);
            return;
        }

        if (query.Deadline < _context.Now) return;
        bool isAck = (response.Flags & QueryFlags.Ack) != 0;
        if (isAck ? !query.TryAck(response.From.Span) : !query.TryAddResponder(response.From.Span))
        {
            _context.Output.Record(isAck ? GossipMetric.DuplicateQueryAck : GossipMetric.DuplicateQueryResponse);
            return;
        }

        _context.Output.Record(isAck ? GossipMetric.QueryAck : GossipMetric.QueryResponse);
        if (isAck)
        {
            if (query.Purpose == QueryPurpose.Application) _context.Output.QueryAck(query.Id, response.From);
            return;
        }

        switch (query.Purpose)
        {
            case QueryPurpose.Keys:
                Collect(query, response);
                break;
            case QueryPurpose.Conflict:
                Count(query, response);
                break;
            default:
                _context.Output.QueryResponded(query.Id, response.From, response.Payload);
                break;
        }
    }

    /// <summary>Resends the queries that are overdue, and closes those whose deadline has passed.</summary>
    public void OnQueryTimeout()
    {
        for (int i = _running.Count - 1; i >= 0; i--)
        {
            RunningQuery query = _running[i];
            if (query.Deadline > _context.Now)
            {
                ResendIfDue(query);
                continue;
            }

            _running.RemoveAt(i);
            Conclude(query);
        }
    }

    private bool TryQuery(in SerfQueryRequest request, QueryPurpose purpose, KeyCollection? keys, long token, out QueryId id)
    {
        TimeSpan timeout = request.Timeout > TimeSpan.Zero
            ? request.Timeout
            : Formulas.QueryTimeout(_context.Swim.GossipInterval, _context.Serf.QueryTimeoutMult, Swim.CountAlive());
        id = new QueryId(_queryClock.Time, (uint)(_context.Random.NextUInt64() >> 33));
        Query query = new(
            id.LTime, id.Id, _context.Settings.Address, _context.Name, request.Filters,
            request.WantsAck ? QueryFlags.Ack : QueryFlags.None, request.RelayFactor, timeout, request.Name, request.Payload);
        _context.Scratch.ResetWrittenCount();
        _context.Codec.Encode(query, _context.Scratch);
        if (_context.Scratch.WrittenCount > _context.Serf.QueryBytesMax) return false;
        byte[] raw = _context.Scratch.WrittenSpan.ToArray();
        RunningQuery running = new(id, purpose, _context.Now + timeout) { Keys = keys, Token = token };
        _context.Timers.Add(running.Deadline, TimerKind.Query);
        if (purpose == QueryPurpose.Keys)
        {
            running.Resend = (_context.Now + (timeout / 2), raw);
            _context.Timers.Add(running.Resend.Value.At, TimerKind.Query);
        }

        _running.Add(running);
        Apply(query);
        _outbox.Announce(_outbox.Queries, raw);
        return true;
    }

    /// <summary>
    /// A key operation fails unless every member responds. Gossip can miss a member, above all while most packets go to members that have
    /// just failed, and no push/pull delivers a query later. A member that already has the query ignores the copy.
    /// </summary>
    private void ResendIfDue(RunningQuery query)
    {
        if (query.Resend is not var (at, message) || at > _context.Now) return;
        query.Resend = null;
        int sent = 0;
        foreach (int slot in _members.List)
        {
            ref MemberSlot member = ref _members[slot];
            if (slot == SwimCore.SelfSlot || member.IsDeadOrLeft || query.HasResponded(member.Identity)) continue;
            SendDirect(member.Identity.Address, member.Identity.Name, message);
            if (++sent == ResendTargetsMax) return;
        }
    }

    private RunningQuery? FindRunning(ulong ltime)
    {
        foreach (RunningQuery query in _running)
        {
            if (query.Id.LTime == ltime) return query;
        }

        return null;
    }

    private void Collect(RunningQuery query, in QueryResponse response)
    {
        KeyCollection keys = query.Keys!;
        keys.ResponseCount++;
        string from = Encoding.UTF8.GetString(response.From.Span);
        if (!_context.Codec.TryDecode(response.Payload, out SerfKeyResponse reply))
        {
            keys.Errors++;
            keys.Messages[from] = "Failed to decode key query response";
        }
        else
        {
            if (!reply.Result) keys.Errors++;
            if (!reply.Result || reply.Message.Length > 0) keys.Messages[from] = Encoding.UTF8.GetString(reply.Message.Span);
            foreach (ReadOnlyMemory<byte> key in reply.Keys.Span) Increment(keys.Keys, key);
            // A response without a primary key is counted too, under the empty string.
            Increment(keys.PrimaryKeys, reply.PrimaryKey);
        }

        if (keys.ResponseCount < keys.Nodes) return;
        _running.Remove(query);
        Conclude(query);
    }

    private static void Increment(SortedDictionary<string, int> counts, ReadOnlyMemory<byte> key)
    {
        string text = Encoding.UTF8.GetString(key.Span);
        counts[text] = counts.GetValueOrDefault(text) + 1;
    }

    private void Conclude(RunningQuery query)
    {
        switch (query.Purpose)
        {
            case QueryPurpose.Keys:
                _context.Output.KeysCollected(query.Token, query.Keys!);
                break;
            case QueryPurpose.Conflict:
                if (query.ConflictMatches < (query.ConflictResponses / 2) + 1) _context.Output.NameConflictLost();
                break;
            default:
                _context.Output.QueryDone(query.Id);
                break;
        }
    }

    /// <summary>Queries the pool for the node that it knows under this node's name. The node in the minority must shut down.</summary>
    private void ResolveConflict()
    {
        // Run only one vote at a time, because conflicting alive messages keep arriving while it runs.
        if (_running.Exists(static query => query.Purpose == QueryPurpose.Conflict)) return;
        SerfQueryRequest request = new(ConflictQuery.ToArray(), _context.Name, default, WantsAck: false, RelayFactor: 0, default);
        TryQuery(request, QueryPurpose.Conflict, null, 0, out _);
    }

    private void Count(RunningQuery query, in QueryResponse response)
    {
        if (!_context.Codec.TryDecode(response.Payload, out ConflictResponse reply)) return;
        query.ConflictResponses++;
        GossipAddress own = _context.Settings.Address;
        if (reply.IsKnown && reply.Addr.IsSameEndPoint(own)) query.ConflictMatches++;
    }
}
