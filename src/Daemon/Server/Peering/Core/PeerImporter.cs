using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>
/// Queues the newest version of each received resource, and hands them out in rounds. A peer never sends a resource again until it
/// changes, so the importer retries both failed rounds and the resources that the state did not admit.
/// </summary>
/// <param name="reply">Sends an acknowledgement or a rejection.</param>
internal sealed class PeerImporter(PeerSessionOptions options, Action<PeerMessage.Request> reply)
{
    public static readonly TimeSpan FailureBackoff = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan RejectionBackoff = TimeSpan.FromSeconds(5);

    /// <summary>The bound on the <see cref="PendingImport.Weight"/> of one round.</summary>
    private const long RoundMax = 4 << 20;

    private static readonly PeerResourceKey s_listKey = new(PeerResourceType.List);

    private readonly LinkedList<PendingImport> _queue = [];
    private readonly Dictionary<PeerResourceKey, LinkedListNode<PendingImport>> _queued = [];
    private readonly OrderedDictionary<PeerResourceKey, PendingImport> _rejected = [];
    private readonly ImportSizes _sizes = new(options.Peering.Name, options.Limits, options.Memory);
    private long _queuedWeight;
    private long _rejectedWeight;
    private bool _hasRound;

    /// <summary>Whether a rejected resource is neither reported nor retried, because there were too many.</summary>
    private bool _hasUntrackedRejection;
    private TimeSpan _resumeAt = TimeSpan.MinValue;
    private TimeSpan _retryAt;

    public PeerProblems Problems { get; } = new();

    /// <summary>The last list of imported services that was applied.</summary>
    public IReadOnlyList<string> Names { get; private set; } = [];

    /// <summary>Why the last round failed; null if it succeeded.</summary>
    public string? Failure { get; private set; }

    /// <summary>Whether no more messages should be read until a round has started.</summary>
    public bool IsFull => _queuedWeight >= options.Buffers.Queued;

    /// <summary>Whether all known problems are solved, but only a new stream can show whether the untracked ones are.</summary>
    public bool NeedsNewStream =>
        _hasUntrackedRejection && Problems.All.Count == 0 && !_hasRound && _queue.Count == 0 && _rejected.Count == 0;

    /// <summary>When <see cref="StartRound"/> has work, unless another input comes first.</summary>
    public TimeSpan NextRoundAt => _hasRound || (_queue.Count == 0 && _rejected.Count == 0) ? TimeSpan.MaxValue
        : Max(Max(_resumeAt, options.ImportRate.AvailableAt), _queue.Count == 0 ? _retryAt : TimeSpan.MinValue);

    public bool IsThrottled(TimeSpan now) => _queue.Count > 0 && now < options.ImportRate.AvailableAt;

    public void Receive(PeerMessage.Response response)
    {
        var key = PeerResourceKey.Parse(response.Url, response.Id);
        if (CheckEnvelope(key, response) is { } invalid)
        {
            Reject(response, new GrpcStatus(GrpcCode.InvalidArgument, invalid), invalid);
            return;
        }

        string? error = null;
        PeerResource? resource = response.TypeUrl == response.Url
            ? ImportDecoder.Decode(key.Type, response.Id, response.Content.Span, options.Limits, options.Memory, out error) : null;
        if (resource is null)
        {
            error ??= $"mismatched resourceURL {GoText.Quote(response.Url)} and Any typeUrl {GoText.Quote(Cut(response.TypeUrl!))}";
            Reject(response, error);
            return;
        }

        Problems.Clear(key);
        DropRejected(key);
        if (_queued.TryGetValue(key, out LinkedListNode<PendingImport>? superseded)) Acknowledge(Dequeue(superseded));
        var item = new PendingImport(key, Cut(response.Id), Cut(response.Nonce), resource, response.Content.Length);
        // A bundle must not wait behind a large catalog: the peer's new certificates depend on it.
        Enqueue(item, isFirst: item.IsRecord);
    }

    /// <summary>Rejects a response whose resource cannot be used.</summary>
    public void Reject(PeerMessage.Response response, string error) =>
        Reject(response, DescribeUpsert(response.Url, response.Id, error), error);

    /// <summary>Returns the next round, or null. It must be passed to <see cref="EndRound"/> before another one starts.</summary>
    public ImportRound? StartRound(TimeSpan now)
    {
        if (now < NextRoundAt) return null;
        if (now >= _retryAt) RequeueRejected();
        List<PendingImport> items = [Dequeue(_queue.First!)];
        for (long weight = items[0].Weight; !items[0].IsRecord && _queue.First is { Value.IsRecord: false } next;)
        {
            if ((weight += next.Value.Weight) > RoundMax) break;
            items.Add(Dequeue(next));
        }

        _hasRound = true;
        return new ImportRound(items, options, _sizes);
    }

    /// <param name="error">Why a command was not applied; null if all were.</param>
    public void EndRound(ImportRound round, string? error, TimeSpan now)
    {
        (_hasRound, Failure) = (false, error);
        options.ImportRate.Spend(round.Cost, now);
        if (error is null)
        {
            for (int i = 0; i < round.Items.Count; i++) Settle(round.Items[i], round.GetRejection(i), now);
            return;
        }

        _sizes.Invalidate();
        _resumeAt = now + FailureBackoff;
        foreach (PendingImport item in round.Items.Reverse())
        {
            if (_queued.ContainsKey(item.Key)) Acknowledge(item);
            else Enqueue(item, isFirst: true);
        }
    }

    private static TimeSpan Max(TimeSpan left, TimeSpan right) => left > right ? left : right;

    /// <summary>Bounds a field that a reply echoes.</summary>
    private static string Cut(string text) => text.Length > ImportDecoder.NameLengthMax ? text[..ImportDecoder.NameLengthMax] : text;

    private static string Describe(PeerResourceKey key, string problem) => $"the latest version of the peer's {key} is rejected: {problem}";

    private static GrpcStatus DescribeUpsert(string url, string id, string error) =>
        UpsertErrors.Create(Cut(url), Cut(id), PeerProblems.Shorten(error));

    private string? CheckEnvelope(PeerResourceKey key, PeerMessage.Response response) =>
        key.Type == PeerResourceType.Unknown ? $"received response for unknown resource type {GoText.Quote(Cut(response.Url))}"
        : key.Type == PeerResourceType.Addresses && !options.Peering.IsDialer ? "received server addresses, which only a dialer uses"
        : response.Nonce.Length == 0 ? $"received response without a nonce for: {response.Url}:{Cut(response.Id)}"
        : response.Operation == 0 ? "unsupported operation: \"OPERATION_UNSPECIFIED\""
        : response.Operation != PeerMessage.Response.Upsert ? $"unsupported operation: {response.Operation}"
        : response.TypeUrl is null ? "received upsert response with no content" : null;

    private void Reject(PeerMessage.Response response, GrpcStatus status, string problem)
    {
        var key = PeerResourceKey.Parse(response.Url, Cut(response.Id));
        DropRejected(key);
        Problems.Set(key, Describe(key, problem));
        _hasUntrackedRejection |= !Problems.Contains(key);
        reply(new PeerMessage.Request(Cut(response.Url), Cut(response.Nonce), status));
    }

    private void Settle(PendingImport item, string? rejection, TimeSpan now)
    {
        if (item.Key == s_listKey) ApplyList(((PeerResource.Listing)item.Resource).Names);
        if (rejection is null || _queued.ContainsKey(item.Key))
        {
            if (item.IsRetry) Problems.Clear(item.Key);
            Acknowledge(item);
            return;
        }

        Problems.Set(item.Key, Describe(item.Key, rejection));
        string url = PeerResourceKey.GetUrl(item.Key.Type);
        if (!item.IsRetry) reply(new PeerMessage.Request(url, item.Nonce, DescribeUpsert(url, item.Id, rejection)));
        if (_rejectedWeight + item.Weight > options.Buffers.Rejected)
        {
            _hasUntrackedRejection |= !Problems.Contains(item.Key);
            return;
        }

        if (_rejected.Count == 0) _retryAt = now + RejectionBackoff;
        _rejected.Add(item.Key, item with { IsRetry = true });
        _rejectedWeight += item.Weight;
    }

    private void ApplyList(IReadOnlyList<string> names)
    {
        Names = names;
        if (_rejected.Count == 0 && Problems.All.Count == 0) return;
        var listed = new ListedServices(names);
        foreach (PeerResourceKey key in _rejected.Keys.Where(listed.Removes).ToList()) DropRejected(key);
        Problems.Clear(listed.Removes);
    }

    /// <summary>After a successful retry, this follows the rejection of the same nonce, so that the exporter stops reporting it.</summary>
    private void Acknowledge(PendingImport item) => reply(new PeerMessage.Request(PeerResourceKey.GetUrl(item.Key.Type), item.Nonce));

    /// <summary>Queues the rejected resources first, because they arrived before any list that is queued.</summary>
    private void RequeueRejected()
    {
        foreach (PendingImport item in _rejected.Values.Reverse()) Enqueue(item, isFirst: true);
        _rejected.Clear();
        _rejectedWeight = 0;
    }

    private void DropRejected(PeerResourceKey key)
    {
        if (_rejected.Remove(key, out PendingImport? item)) _rejectedWeight -= item.Weight;
    }

    private void Enqueue(PendingImport item, bool isFirst)
    {
        _queued.Add(item.Key, isFirst ? _queue.AddFirst(item) : _queue.AddLast(item));
        _queuedWeight += item.Weight;
    }

    private PendingImport Dequeue(LinkedListNode<PendingImport> node)
    {
        _queue.Remove(node);
        _queued.Remove(node.Value.Key);
        _queuedWeight -= node.Value.Weight;
        return node.Value;
    }
}
