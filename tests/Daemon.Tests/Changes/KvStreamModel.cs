using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Changes;

/// <summary>One step of a cluster's history, with the result that the reference model expects.</summary>
/// <param name="Data">The encoded command, or for a restore the snapshot.</param>
/// <param name="Changes">Each is <c>key=value</c>, or only the key for a deletion.</param>
internal sealed record ModelStep(
    ulong Index, byte[] Data, bool IsRestore, string[] Changes, ImmutableSortedDictionary<string, string> Contents);

/// <summary>Generates random commands, and computes their changes without the state store.</summary>
internal sealed class KvStreamModel
{
    private static readonly string[] s_prefixes = ["a/", "a/b/", "c/"];

    private readonly Random _random;
    private readonly List<string> _changes = [];
    private ImmutableSortedDictionary<string, string> _contents = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);
    private ulong _index = 1;
    private int _values;

    public KvStreamModel(Random random)
    {
        _random = random;
        Add(output => CommandCodec.Encode(new RegisterRequest { Node = "n1", Address = "10.0.0.1" }, output));
    }

    public List<ModelStep> Steps { get; } = [];

    public void AddRandomWrite()
    {
        switch (_random.Next(10))
        {
            case 0:
                AddSession();
                break;
            case 1 or 2 or 3:
                AddTransaction(fails: _random.Next(4) == 0);
                break;
            default:
                TxnKvOp op = RandomOperation();
                Add(output => CommandCodec.Encode(new KvsRequest { Op = op.Verb, DirEnt = op.DirEnt }, output));
                break;
        }
    }

    /// <summary>Restores a snapshot that was taken after an earlier step, and records the restore as the leader does.</summary>
    public void AddRestore(byte[] snapshot, ModelStep takenAfter)
    {
        _contents = takenAfter.Contents;
        Steps.Add(new ModelStep(++_index, snapshot, IsRestore: true, [], _contents));
        var marker = new SystemMetadataEntry(SystemMetadataEntry.LastRestore, "");
        Add(output => CommandCodec.Encode(new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = marker }, output));
    }

    private static DirEntry Entry(string key, string value = "", string session = "") =>
        new() { Key = Encoding.UTF8.GetBytes(key), Value = Encoding.UTF8.GetBytes(value), Session = session };

    private void AddTransaction(bool fails)
    {
        ImmutableSortedDictionary<string, string> before = _contents;
        List<TxnOp> ops = [.. Enumerable.Range(0, _random.Next(1, 6)).Select(_ => new TxnOp { Kv = RandomOperation() })];
        if (fails)
        {
            ops.Add(new TxnOp { Kv = new TxnKvOp(KvsOp.Get, Entry("missing")) });
            _contents = before;
            _changes.Clear();
        }

        Add(output => CommandCodec.Encode(new TxnRequest { Ops = ops }, output));
    }

    /// <summary>Creates a session, locks keys with it, and invalidates it.</summary>
    private void AddSession()
    {
        bool deletes = _random.Next(2) == 0;
        var session = new Session { Id = $"00000000-0000-4000-8000-{_index:D12}", Node = "n1", Behavior = deletes ? "delete" : "release" };
        Add(output => CommandCodec.Encode(new SessionRequest { Op = SessionRequest.Create, Session = session }, output));
        string[] keys = [.. new[] { RandomKey(), RandomKey() }.Distinct().Order(StringComparer.Ordinal)];
        foreach (string key in keys)
        {
            DirEntry entry = Entry(key, Set(key, $"v{++_values}"), session.Id);
            Add(output => CommandCodec.Encode(new KvsRequest { Op = KvsOp.Lock, DirEnt = entry }, output));
        }

        foreach (string key in keys)
        {
            if (deletes) Delete(key);
            else Set(key, _contents[key]);
        }

        Add(output => CommandCodec.Encode(new SessionRequest { Op = SessionRequest.Destroy, Session = session }, output));
    }

    private TxnKvOp RandomOperation()
    {
        string key = RandomKey();
        switch (_random.Next(12))
        {
            case 0:
                string prefix = key[..^1];
                foreach (string below in _contents.Keys.Where(other => other.StartsWith(prefix, StringComparison.Ordinal))) Delete(below);
                return new TxnKvOp(KvsOp.DeleteTree, Entry(prefix));
            case 1 or 2:
                Delete(key);
                return new TxnKvOp(KvsOp.Delete, Entry(key));
            default:
                return new TxnKvOp(KvsOp.Set, Entry(key, Set(key, $"v{++_values}")));
        }
    }

    private string RandomKey() => $"{s_prefixes[_random.Next(s_prefixes.Length)]}{_random.Next(5)}";

    private string Set(string key, string value)
    {
        _contents = _contents.SetItem(key, value);
        _changes.Add($"{key}={value}");
        return value;
    }

    private void Delete(string key)
    {
        if (_contents.ContainsKey(key)) _changes.Add(key);
        _contents = _contents.Remove(key);
    }

    private void Add(Action<IBufferWriter<byte>> encode)
    {
        var output = new ArrayBufferWriter<byte>();
        encode(output);
        // Raft entries that are not commands leave gaps between the indexes.
        _index += (ulong)_random.Next(1, 3);
        Steps.Add(new ModelStep(_index, output.WrittenSpan.ToArray(), IsRestore: false, [.. _changes], _contents));
        _changes.Clear();
    }
}
