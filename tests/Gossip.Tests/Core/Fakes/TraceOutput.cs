using System.Globalization;
using System.Text;
using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Serf;

namespace Consul.Fast.Gossip.Tests.Core.Fakes;

/// <summary>Records each output action of a gossip core as one line of text.</summary>
internal sealed class TraceOutput : IGossipOutput
{
    private readonly StringBuilder _packet = new();

    public List<string> Lines { get; } = [];

    /// <summary>The timestamp for new lines.</summary>
    public TimeSpan Now { get; set; }

    public List<StreamRequest> Streams { get; } = [];

    public List<QueryId> Queries { get; } = [];

    /// <summary>The ID of the most recently sent query.</summary>
    public uint SentQueryId { get; private set; }

    public static string Text(ReadOnlyMemory<byte> bytes) => bytes.Length == 0 ? "-" : Encoding.UTF8.GetString(bytes.Span);

    private static string DescribePayload(ReadOnlyMemory<byte> payload) =>
        payload.Length == 0 || payload.Span[0] >= ' ' ? Text(payload) : $"{(SerfMessageType)payload.Span[0]}";

    public void BeginPacket(in PacketHead head)
    {
        _packet.Clear();
        _packet.Append(CultureInfo.InvariantCulture, $"{head.Urgency.ToString().ToLowerInvariant()} -> {FormatAddress(head.Target)}{(head.HasChecksum ? " crc" : "")}");
    }

    public void Add(in Ping message) => Part($"ping {message.SeqNo} {Text(message.Node)}");

    public void Add(in IndirectPing message) =>
        Part($"indirect-ping {message.SeqNo} {Text(message.Node)} at {FormatAddress(message.Target)}{(message.Nack ? " nack" : "")}");

    public void Add(in AckResp message) => Part($"ack {message.SeqNo}{(message.Payload.Length == 0 ? " nil" : "")}");

    public void Add(in NackResp message) => Part($"nack {message.SeqNo}");

    public void Add(in Suspect message) => Part($"suspect {Text(message.Node)} {message.Incarnation} from {Text(message.From)}");

    public void Add(in Alive message) =>
        Part($"alive {Text(message.Node)} {message.Incarnation} at {FormatAddress(message.Addr)} meta {Text(message.Meta)}");

    public void Add(in Dead message) => Part($"dead {Text(message.Node)} {message.Incarnation} from {Text(message.From)}");

    public void AddUser(ReadOnlyMemory<byte> message)
    {
        PlainCodec.Reader r = new(message[1..]);
        if (message.Span[0] == (byte)SerfMessageType.Query) SentQueryId = PlainDispatch.ReadQuery(ref r).Id;
        Part(Serf(message));
    }

    public void EndPacket() => Line(_packet.ToString());

    public void OpenStream(in StreamRequest request)
    {
        Streams.Add(request);
        string what = request.Kind == StreamKind.Ping
            ? string.Create(CultureInfo.InvariantCulture, $"ping {request.Ping.SeqNo} until {Seconds(request.Deadline)}")
            : request.IsJoin ? "push/pull join" : "push/pull";
        Line($"stream -> {FormatAddress(request.Target)} {what}");
    }

    public void Member(in MemberNotice notice) =>
        Line($"member-{notice.Change.ToString().ToLowerInvariant()} {Text(notice.Member.Name)} {notice.Member.Status.ToString().ToLowerInvariant()}");

    public void UserEvent(in SerfUserEvent message) =>
        Line(string.Create(CultureInfo.InvariantCulture, $"event {message.LTime} {Text(message.Name)} {Text(message.Payload)}"));

    public void Query(in IncomingQuery query)
    {
        Queries.Add(query.Id);
        Line(string.Create(
            CultureInfo.InvariantCulture,
            $"query {query.Id.LTime} {Text(query.Name)} {Text(query.Payload)} from {Text(query.SourceNode)} until {Seconds(query.Deadline)}"));
    }

    public void KeyQuery(in IncomingKeyQuery query)
    {
        Queries.Add(query.Id);
        Line($"key-query {query.Operation} {Text(query.Key)}");
    }

    public void QueryAck(QueryId id, ReadOnlyMemory<byte> from) => Line($"query-ack {id.LTime} from {Text(from)}");

    public void QueryResponded(QueryId id, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> payload) =>
        Line($"query-answer {id.LTime} from {Text(from)}: {Text(payload)}");

    public void QueryDone(QueryId id) => Line($"query-done {id.LTime}");

    public void KeysCollected(long token, KeyCollection result) => Line(
        $"keys-collected {token}: {result.ResponseCount} of {result.Nodes}, {result.Errors} errors, "
        + $"keys [{string.Join(' ', result.Keys)}], "
        + $"primary [{string.Join(' ', result.PrimaryKeys)}], messages [{string.Join(' ', result.Messages)}]");

    public void Completed(in Completion completion) =>
        Line($"completed {completion.Command.ToString().ToLowerInvariant()} {completion.Token} {(completion.Succeeded ? "ok" : "failed")} {completion.Count}");

    public void Warn(in Warning warning)
    {
        string where = warning.Address.IsEmpty ? "" : " at " + FormatAddress(warning.Address);
        Line($"warn {warning.Kind} {Text(warning.Node)}{where}");
    }

    public void NameConflictLost() => Line("name-conflict-lost");

    /// <summary>Formats an address as its script node name (a, b, c, ...), or in full if it has none.</summary>
    private static string FormatAddress(GossipAddress address)
    {
        string text = address.ToString();
        for (int i = 0; i < 26; i++)
        {
            if (address == ScriptFixture.GetAddress((char)('a' + i))) return ((char)('a' + i)).ToString();
        }

        return text;
    }

    private static string Serf(ReadOnlyMemory<byte> message)
    {
        PlainCodec.Reader r = new(message[1..]);
        switch ((SerfMessageType)message.Span[0])
        {
            case SerfMessageType.Leave:
                return $"leave-intent {r.Number()} {Text(r.Bytes())}{(r.Number() != 0 ? " prune" : "")}";
            case SerfMessageType.Join:
                return $"join-intent {r.Number()} {Text(r.Bytes())}";
            case SerfMessageType.UserEvent:
                return $"user-event {r.Number()} {Text(r.Bytes())} {Text(r.Bytes())}";
            case SerfMessageType.Query:
                Query query = PlainDispatch.ReadQuery(ref r);
                return $"query {query.LTime} {Text(query.Name)} {DescribePayload(query.Payload)}";
            case SerfMessageType.QueryResponse:
                QueryResponse response = PlainDispatch.ReadResponse(ref r);
                string payload = DescribePayload(response.Payload);
                return $"response {response.LTime} from {Text(response.From)}{(response.Flags == QueryFlags.Ack ? " ack" : ": " + payload)}";
            case SerfMessageType.Relay:
                return $"relay to {FormatAddress(r.Address())} {Text(r.Bytes())} [{Serf(r.Bytes())}]";
            default:
                return "unknown";
        }
    }

    private static string Seconds(TimeSpan time) => time.TotalSeconds.ToString("0.###", CultureInfo.InvariantCulture) + "s";

    private void Part(string text) => _packet.Append(_packet.ToString().Contains(':', StringComparison.Ordinal) ? " | " : ": ").Append(text);

    private void Line(string text) => Lines.Add($"{Seconds(Now)} {text}");
}
