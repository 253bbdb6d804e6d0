using System.Text;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Entry = Consul.Fast.Daemon.Tests.Server.History.HistoryModel.Entry;

namespace Consul.Fast.Daemon.Tests.Server.History;

/// <summary>Compares KV history with a reference model under random writes, rollbacks, pruning, restarts and restores.</summary>
public sealed class HistoryPropertyTests : IAsyncLifetime
{
    private const int Steps = 400;

    private static readonly string[] s_keys = ["a/1", "a/2", "a/3", "a/d", "a/d/1", "a/d/2", "b/1"];
    private static readonly string[] s_prefixes = ["a/", "a/d", "a/d/"];

    private readonly FakeTimeProvider _time = new();
    private readonly HashSet<string> _outcomes = [];
    private TestServer _server = null!;
    private Random _random = null!;
    private HistoryModel _model = null!;
    private (byte[] Archive, ulong Index, HistoryModel Model) _backup;
    private (byte[] State, ulong Index) _checkpoint;

    private ulong LastIndex => _server.Raft.LastIndex;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync(time: _time);

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [Trait("Suite", "Long")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task History_matches_the_reference_model(int seed)
    {
        _random = new Random(seed);
        var limits = new { HistoryModel.MaxVersions, HistoryModel.MaxBytes, MaxAge = $"{HistoryModel.MaxAgeSeconds}s" };
        await PutAsync("/v1/operator/kv-history/" + HistoryModel.Prefix, JsonSerializer.Serialize(limits));
        _model = new HistoryModel(LastIndex);
        _checkpoint = (Capture(_server.Store), LastIndex);
        await SaveAsync();
        for (int step = 0; step < Steps; step++)
        {
            _time.Advance(TimeSpan.FromSeconds(_random.Next(6)));
            await StepAsync();
            await CheckVersionsAsync();
            for (int read = 0; read < 3; read++) await CheckReadAsync();
        }

        Restart();
        Assert.Superset(new HashSet<string> { "read", "incomplete", "discarded", "rolled back", "conflict" }, _outcomes);
    }

    private Task StepAsync()
    {
        switch (_random.Next(100))
        {
            case < 30: return SetAsync(Pick(s_keys));
            case < 40: return DeleteAsync(Pick(s_keys), recurse: false);
            case < 45: return DeleteAsync(Pick(s_prefixes), recurse: true);
            case < 57: return TransactAsync();
            case < 67: return LockOrInvalidateAsync(Pick(s_keys));
            case < 83: return RollBackAsync();
            case < 90: return PruneAsync();
            case < 94: return SaveAsync();
            case < 97: return RestoreAsync();
            default:
                Restart();
                return Task.CompletedTask;
        }
    }

    private async Task SetAsync(string key)
    {
        Entry entry = CreateEntry(key);
        await PutAsync("/v1/kv/" + key, entry.Value);
        Commit((key, entry));
    }

    private async Task DeleteAsync(string key, bool recurse)
    {
        Assert.Equal(200, (await _server.DeleteAsync($"/v1/kv/{key}{(recurse ? "?recurse" : "")}")).Status);
        Commit(_model.Keys.Keys.Where(Select(key, recurse)).Select(static each => (each, (Entry?)null)));
    }

    private async Task TransactAsync()
    {
        var writes = new List<(string Key, Entry? Entry)>();
        for (int left = _random.Next(2, 6); left > 0; left--)
        {
            string key = Pick(s_keys);
            Entry entry = CreateEntry(key);
            if (writes.Contains((key, null))) entry = entry with { Session = "" };
            writes.Add((key, _random.Next(3) == 0 ? null : entry));
        }

        List<string> operations = writes.ConvertAll(static write => JsonSerializer.Serialize(new
        {
            KV = new { Verb = write.Entry is null ? "delete" : "set", write.Key, Value = Encoding.UTF8.GetBytes(write.Entry?.Value ?? "") },
        }));
        bool fails = _random.Next(4) == 0;
        if (fails) operations.Add("""{"KV":{"Verb":"get","Key":"missing"}}""");
        Assert.Equal(fails ? 409 : 200, (await _server.PutAsync("/v1/txn", $"[{string.Join(',', operations)}]")).Status);
        if (!fails) Commit(writes);
    }

    /// <summary>Sessions on the keys under <c>a/d</c> delete their key, and the others release it.</summary>
    private async Task LockOrInvalidateAsync(string key)
    {
        bool deletes = key.StartsWith("a/d", StringComparison.Ordinal);
        if (_model.Keys.GetValueOrDefault(key) is { Session.Length: > 0 } held)
        {
            await PutAsync("/v1/session/destroy/" + held.Session, "");
            Commit((key, deletes ? null : held with { Session = "" }));
            return;
        }

        string session = await _server.CreateSessionAsync($$"""{"LockDelay":"0s","Behavior":"{{(deletes ? "delete" : "release")}}"}""");
        Entry entry = CreateEntry(key) with { Session = session };
        await PutAsync($"/v1/kv/{key}?acquire={session}", entry.Value);
        Commit((key, entry));
    }

    private async Task RollBackAsync()
    {
        (string target, Func<string, bool> selects, ulong at) = PickRead();
        ulong cas = _random.Next(2) == 0 ? LastIndex : Math.Max(at, PickIndex());
        Reply preview = await _server.PutAsync($"/v1/kv-rollback/{target}&cas={cas}&dry-run");
        Reply reply = await _server.PutAsync($"/v1/kv-rollback/{target}&cas={cas}");
        Assert.Equal(preview.Status, reply.Status);
        bool conflicts = _model.IsDiscarded(cas) || _model.Retained.Any(change => change.Index > cas && selects(change.Key));
        Assert.Equal(conflicts, reply.Status == 409);
        if (conflicts) _outcomes.Add("conflict");
        if (conflicts || !CheckStatus(reply, target, selects, at)) return;

        Assert.Equal(preview.Json.GetProperty("Changes").GetRawText(), reply.Json.GetProperty("Changes").GetRawText());
        (string Key, Entry? Now, Entry? Then)[] differences =
        [
            .. s_keys.Where(selects)
                .Select(key => (key, Now: _model.Keys.GetValueOrDefault(key), Then: _model.ReadAt(at).GetValueOrDefault(key)))
                .Where(static each => each.Now?.Value != each.Then?.Value),
        ];
        Assert.Equal(differences.Select(static each => each.Key), reply.Json.GetProperty("Changes").EnumerateArray().Select(GetKey));
        Commit(differences.Where(static each => each.Now is not { Session.Length: > 0 } && each.Then is not { Session.Length: > 0 })
            .Select(static each => (each.Key, each.Then)));
        if (differences.Length > 0) _outcomes.Add("rolled back");
    }

    private async Task PruneAsync()
    {
        var command = new KvHistoryRequest { Op = KvHistoryRequest.Prune, Now = GoTime.From(_time.GetUtcNow().UtcDateTime) };
        HistoryModel pruned = _model.Prune(_time.GetUtcNow());
        Assert.Equal(pruned.Retained.Count < _model.Retained.Count, _server.Store.Current.HasExpiredKvVersions(command.Now));
        Assert.Null((await _server.Commands.ProposeAsync(command)).Error);
        _model = pruned;
    }

    private async Task SaveAsync() => _backup = (await _server.Http.Client.GetByteArrayAsync("/v1/snapshot"), LastIndex, _model);

    private async Task RestoreAsync()
    {
        Assert.Equal(200, (await _server.PutAsync("/v1/snapshot", _backup.Archive)).Status);
        _model = _backup.Model.Restore(_backup.Index, LastIndex);
        _checkpoint = (Capture(_server.Store), LastIndex);
    }

    /// <summary>Rebuilds the state from the last checkpoint and the log since then, in one batch, as a restarted server does.</summary>
    private void Restart()
    {
        using var timers = new TimerWheel();
        using var checkpoint = new MemoryStream(_checkpoint.State);
        var restarted = new StateStore(new WatchHub(timers), _time);
        restarted.Restore(checkpoint);
        LogEntry[] entries =
        [
            .. _server.Raft.Log.Where(entry => entry.Key > _checkpoint.Index).OrderBy(static entry => entry.Key)
                .Select(static entry => new LogEntry(entry.Key, 1, EntryType.Command, entry.Value)),
        ];
        restarted.Apply(entries, new object?[entries.Length]);
        Assert.Equal(Describe(_server.Store), Describe(restarted));
        _checkpoint = (Capture(restarted), LastIndex);
    }

    private async Task CheckVersionsAsync()
    {
        KvHistoryRule rule = Assert.Single(_server.Store.Current.KvHistoryRules(watches: null).Value);
        Assert.Equal(
            (_model.OldestIndex, _model.Retained.Count, _model.Retained.Sum(static change => (long)change.Bytes)),
            (rule.OldestIndex, rule.Versions, rule.Bytes));
        JsonElement[] versions = [.. (await _server.GetAsync("/v1/kv-history/a/?recurse")).Json.EnumerateArray()];
        Assert.Equal(
            _model.Retained.OrderByDescending(static change => change.Index)
                .Select(static change => (change.Key, change.Index, change.Time)),
            versions.Where(static version => version.TryGetProperty("Time", out _)).Select(static version =>
                (GetKey(version), version.GetProperty("Index").GetUInt64(), version.GetProperty("Time").GetDateTimeOffset())));
        Assert.All(versions, version => Assert.Equal(
            _model.ReadAt(version.GetProperty("Index").GetUInt64()).GetValueOrDefault(GetKey(version)),
            version.GetProperty("Deleted").GetBoolean() ? null : ReadEntry(version, "Index")));
    }

    private async Task CheckReadAsync()
    {
        (string target, Func<string, bool> selects, ulong at) = PickRead();
        Reply reply = await _server.GetAsync("/v1/kv-history/" + target);
        if (!CheckStatus(reply, target, selects, at)) return;
        Assert.Equal(
            _model.ReadAt(at).Where(pair => selects(pair.Key)),
            reply.Json.EnumerateArray().Select(static entry => KeyValuePair.Create(GetKey(entry), ReadEntry(entry, "ModifyIndex"))));
        _outcomes.Add("read");
    }

    /// <returns>Whether the request succeeded.</returns>
    private bool CheckStatus(Reply reply, string target, Func<string, bool> selects, ulong at)
    {
        // One key may also be readable at an older index, if one of its retained versions was written at that index.
        bool isVersion = !target.Contains("recurse", StringComparison.Ordinal) && !_model.IsDiscarded(at) && reply.Status == 200;
        Assert.True(reply.Status == (isVersion || _model.IsKnown(at, selects) ? 200 : 410), $"{target}: {reply.Status} {reply.Body}");
        if (reply.Status == 410) _outcomes.Add(_model.IsDiscarded(at) ? "discarded" : "incomplete");
        return reply.Status == 200;
    }

    private (string Target, Func<string, bool> Selects, ulong At) PickRead()
    {
        bool recurse = _random.Next(2) == 0;
        string key = Pick(recurse ? s_prefixes : s_keys[..^1]);
        ulong at = PickIndex();
        return ($"{key}?at={at}{(recurse ? "&recurse" : "")}", Select(key, recurse), at);
    }

    private ulong PickIndex() => LastIndex - (ulong)_random.Next((int)Math.Min(LastIndex, 30));

    private string Pick(string[] items) => items[_random.Next(items.Length)];

    private Entry CreateEntry(string key) =>
        new($"{_random.Next()}{new string('x', _random.Next(200))}", _model.Keys.GetValueOrDefault(key)?.Session ?? "");

    private void Commit(params IEnumerable<(string Key, Entry? Entry)> writes) =>
        _model = _model.Commit(LastIndex, _time.GetUtcNow(), writes);

    private async Task PutAsync(string target, string body)
    {
        Reply reply = await _server.PutAsync(target, body);
        Assert.Equal((200, "true"), (reply.Status, reply.Body.Trim()));
    }

    private static Func<string, bool> Select(string key, bool recurse) =>
        each => recurse ? each.StartsWith(key, StringComparison.Ordinal) : each == key;

    private static string GetKey(JsonElement row) => row.GetProperty("Key").GetString()!;

    private static Entry ReadEntry(JsonElement row, string indexField) => new(
        Encoding.UTF8.GetString(row.GetProperty("Value").GetBytesFromBase64()),
        row.TryGetProperty("Session", out JsonElement session) ? session.GetString()! : "", row.GetProperty(indexField).GetUInt64());

    private static byte[] Capture(StateStore store)
    {
        using var stream = new MemoryStream();
        store.Capture().WriteTo(stream, CancellationToken.None);
        return stream.ToArray();
    }

    private static string Describe(StateStore store) => JsonSerializer.Serialize<object[]>(
        [store.Current.KvHistoryRules(watches: null).Value, store.Current.KvHistory("a/"u8, recurse: true, watches: null)!.ListVersions()]);
}
