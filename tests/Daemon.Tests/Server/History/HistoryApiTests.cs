using System.Text;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.State.Downgrade;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server.History;

/// <summary>History rules, reads and rollbacks through the HTTP API, on a server without ACLs.</summary>
public sealed class HistoryApiTests : IAsyncLifetime
{
    private const string Rule = "/v1/operator/kv-history/app/";

    private readonly FakeTimeProvider _time = new();
    private TestServer _server = null!;

    private ulong LastIndex => _server.Raft.LastIndex;

    private KvHistoryRule StoredRule => Assert.Single(_server.Store.Current.KvHistoryRules(watches: null).Value);

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync(time: _time);

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task Recursive_delete_beyond_all_limits_is_undone_by_one_command()
    {
        await FillAsync(1000);
        await PutAsync(Rule, """{"MaxBytes":1000}""");
        string[] before = await ReadValuesAsync("/v1/kv/app/?recurse");
        await _server.DeleteAsync("/v1/kv/?recurse");
        ulong deleted = LastIndex;
        Assert.Equal(before, await ReadValuesAsync($"/v1/kv-history/app/?recurse&at={deleted - 1}"));
        Reply preview = await PutAsync($"/v1/kv-rollback/app/?recurse&at={deleted - 1}&dry-run");
        Assert.Equal((deleted, deleted), (preview.Json.GetProperty("Index").GetUInt64(), LastIndex));

        Reply done = await PutAsync($"/v1/kv-rollback/app/?recurse&at={deleted - 1}&cas={deleted}");
        Assert.Equal((deleted + 1, 1000), (LastIndex, done.Json.GetProperty("Changes").GetArrayLength()));
        Assert.Equal(before, await ReadValuesAsync("/v1/kv/app/?recurse"));
    }

    [Fact]
    public async Task Version_from_before_the_rule_can_be_restored_but_its_prefix_cannot()
    {
        await PutAsync("/v1/kv/app/a?flags=7", "good");
        ulong good = LastIndex;
        await PutAsync(Rule);
        await PutAsync("/v1/kv/app/a", "bad");
        Assert.Equal(
            $$"""[{"Key":"app/a","Index":{{LastIndex}},"Deleted":false,"Flags":0,"Value":"YmFk","Time":"2000-01-01T00:00:00Z"},"""
            + $$"""{"Key":"app/a","Index":{{good}},"Deleted":false,"Flags":7,"Value":"Z29vZA=="}]""",
            (await _server.GetAsync("/v1/kv-history/app/a")).Body.Trim());
        JsonElement newest = Assert.Single((await _server.GetAsync("/v1/kv-history/app/a?limit=1&keys")).Json.EnumerateArray());
        Assert.Equal((LastIndex, JsonValueKind.Null), (newest.GetProperty("Index").GetUInt64(), newest.GetProperty("Value").ValueKind));

        Reply prefix = await _server.PutAsync($"/v1/kv-rollback/app/?recurse&at={good}");
        Assert.Equal((410, $"KV history is incomplete: the oldest index is {StoredRule.CreateIndex}"), (prefix.Status, prefix.Body));
        await PutAsync($"/v1/kv-rollback/app/a?at={good}");
        Assert.Equal(["app/a 7 Z29vZA=="], await ReadValuesAsync("/v1/kv/app/a"));
    }

    [Fact]
    public async Task Rollback_reports_locked_keys_and_leaves_them_unchanged()
    {
        await PutAsync(Rule);
        string first = await _server.CreateSessionAsync("""{"Behavior":"delete"}"""), second = await _server.CreateSessionAsync();
        await PutAsync($"/v1/kv/app/ephemeral?acquire={first}", "1");
        ulong at = LastIndex;
        await PutAsync($"/v1/session/destroy/{first}");
        await PutAsync($"/v1/kv/app/leader?acquire={second}", "2");
        await PutAsync("/v1/kv/app/plain", "3");
        Assert.Equal(
            """[{"Key":"app/ephemeral","Action":"skip"},{"Key":"app/leader","Action":"skip"},{"Key":"app/plain","Action":"delete"}]""",
            (await PutAsync($"/v1/kv-rollback/app/?recurse&at={at}")).Json.GetProperty("Changes").GetRawText());
        JsonElement remaining = Assert.Single((await _server.GetAsync("/v1/kv/app/?recurse")).Json.EnumerateArray());
        Assert.Equal(second, remaining.GetProperty("Session").GetString());
    }

    [Fact]
    public async Task Expired_key_is_restored_with_its_full_ttl()
    {
        await PutAsync(Rule);
        await PutAsync("/v1/kv/app/a?ttl=10s", "1");
        ulong at = LastIndex;
        const long Ttl = 10 * GoDuration.Second;
        await _server.Commands.ProposeAsync(new KvExpiryRequest { WriteIndex = at, Limit = 1 });
        await _server.Commands.ProposeAsync(new KvExpiryRequest { Now = Ttl, Limit = 1 });
        Assert.True((await _server.GetAsync("/v1/kv-history/app/a")).Json[0].GetProperty("Deleted").GetBoolean());

        _time.Advance(TimeSpan.FromHours(1));
        await PutAsync($"/v1/kv-rollback/app/a?at={at}");
        ClusterState state = _server.Store.Current;
        var expected = new KvExpiry(Ttl, _time.GetUtcNow().AddSeconds(10).ToUnixTimeMilliseconds());
        Assert.Equal((expected, 1), (state.KvGet("app/a"u8, watches: null)?.Expiry, state.KvTtlCount));
    }

    [Fact]
    public async Task Lowered_limits_apply_immediately_and_a_deleted_rule_leaves_nothing()
    {
        await PutAsync(Rule);
        for (int i = 0; i < 5; i++) await PutAsync("/v1/kv/app/a", $"secret{i}");
        await PutAsync(Rule, """{"MaxVersions":2}""");
        Assert.Equal(3, (await _server.GetAsync("/v1/kv-history/app/a")).Json.GetArrayLength());
        await PutAsync(Rule, """{"MaxBytes":1}""");
        Assert.Equal((0, 0L), (StoredRule.Versions, StoredRule.Bytes));

        await PutAsync(Rule);
        await PutAsync("/v1/kv/app/a", "public");
        Assert.Contains("secret", Encoding.Latin1.GetString(Capture()), StringComparison.Ordinal);
        Assert.Equal("true", (await _server.DeleteAsync(Rule)).Body.Trim());
        Assert.DoesNotContain("secret", Encoding.Latin1.GetString(Capture()), StringComparison.Ordinal);
        await PutAsync(Rule);
        Assert.Equal(1, (await _server.GetAsync("/v1/kv-history/app/a")).Json.GetArrayLength());
    }

    [Fact]
    public async Task New_leader_prunes_by_age_immediately_and_in_several_commands()
    {
        await PutAsync(Rule, """{"MaxAge":"1h"}""");
        await FillAsync(2500);
        _time.Advance(TimeSpan.FromHours(1));
        await PutAsync("/v1/kv/app/recent", "1");
        ulong recent = LastIndex;
        var pruner = new KvHistoryPruner(_server, _server.Commands, NullLogger.Instance);
        await pruner.StartAsync(default);
        await Until.True(() => StoredRule.Versions == 1, "the old versions to be pruned");
        await pruner.StopAsync();
        Assert.Equal((recent - 1, recent + 2), (StoredRule.OldestIndex, LastIndex));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Renewals_use_up_versions_and_conflict_with_a_rollback_only_below_level_3(int level)
    {
        await PutAsync($"/v1/operator/raft/state-level?level={level}");
        await PutAsync(Rule, """{"MaxVersions":2}""");
        await PutAsync("/v1/kv/app/alive?ttl=1m", "up");
        await PutAsync("/v1/kv/app/config", "good");
        ulong good = LastIndex;
        await PutAsync("/v1/kv/app/config", "bad");
        ulong bad = LastIndex;
        for (int i = 0; i < 5; i++) await PutAsync("/v1/kv/app/alive?ttl=1m", "up");

        Assert.Equal(level == 3 ? 200 : 410, (await _server.GetAsync($"/v1/kv-history/app/?recurse&at={good}")).Status);
        Assert.Equal(level == 3 ? 200 : 409, (await _server.PutAsync($"/v1/kv-rollback/app/?recurse&at={good}&cas={bad}")).Status);
        Assert.Equal(level == 3 ? "good" : "bad", (await _server.GetAsync("/v1/kv/app/config?raw")).Body);
    }

    [Fact]
    public async Task Merged_renewals_lose_no_value_also_in_a_snapshot_for_level_2()
    {
        await PutAsync("/v1/operator/raft/state-level?level=3");
        await PutAsync(Rule, """{"MaxVersions":2}""");
        var written = new Dictionary<ulong, string>();
        foreach (char value in "aaabbbccc")
        {
            await PutAsync("/v1/kv/app/a?ttl=1m", $"{value}");
            written[LastIndex] = Convert.ToBase64String([(byte)value]);
        }

        using var snapshot = new MemoryStream();
        _server.Store.Capture().WriteTo(snapshot, CancellationToken.None);
        snapshot.Position = 0;
        using var lowered = new DowngradedState(snapshot, level: 2);
        _server.Store.Restore(lowered);
        Assert.Equal((3, 0), (StoredRule.Versions, lowered.Warnings.Count));
        foreach ((ulong index, string value) in written)
            Assert.Equal(value, (await _server.GetAsync($"/v1/kv-history/app/a?at={index}")).Json[0].GetProperty("Value").GetString());
    }

    [Fact]
    public async Task Blocking_query_returns_the_next_version()
    {
        await PutAsync(Rule);
        Task<Reply> blocked = _server.GetAsync($"/v1/kv-history/app/a?index={(await _server.GetAsync("/v1/kv-history/app/a")).Index}");
        await Until.True(() => _server.Store.Watches.Sleeping == 1, "the query to block");
        await PutAsync("/v1/kv/app/a", "1");
        Reply reply = await blocked;
        Assert.Equal((LastIndex, 1), (reply.Index, reply.Json.GetArrayLength()));
    }

    [Fact]
    public async Task Only_a_rule_raises_the_state_level_and_only_if_all_servers_support_it()
    {
        Assert.Equal("false", (await _server.DeleteAsync(Rule)).Body.Trim());
        Assert.Equal(400, (await _server.PutAsync("/v1/kv-rollback/app/a?at=1")).Status);
        _server.FindLevelTags = static _ => null;
        Reply reply = await _server.PutAsync(Rule);
        Assert.Equal((400, 0), (reply.Status, _server.Store.Current.Level));
        Assert.StartsWith("KV history rules need newer servers", reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Versions_show_their_ttls()
    {
        await PutAsync(Rule);
        await PutAsync("/v1/kv/app/a?ttl=90s", "1");
        await PutAsync("/v1/kv/app/a", "2");
        JsonElement versions = (await _server.GetAsync("/v1/kv-history/app/a")).Json;
        Assert.Equal((false, "1m30s"), (versions[0].TryGetProperty("TTL", out _), versions[1].GetProperty("TTL").GetString()));
    }

    [Fact]
    public async Task Discarded_index_is_rejected_although_the_leader_fails_before_it_marks_the_restore()
    {
        await PutAsync(Rule);
        await PutAsync("/v1/kv/app/a", "saved");
        ulong saved = LastIndex;
        byte[] archive = await _server.Http.Client.GetByteArrayAsync("/v1/snapshot");
        await PutAsync("/v1/kv/app/a", "discarded");
        string discarded = $"/v1/kv-history/app/?recurse&at={LastIndex}";
        _server.Raft.AfterRestore = () => _server.Raft.Role = RaftRole.Follower;
        Assert.Equal(500, (await _server.PutAsync("/v1/snapshot", archive)).Status);
        _server.Raft.Role = RaftRole.Leader;
        Assert.Equal((saved, 410), (_server.Store.Current.UnmarkedRestore, (await _server.GetAsync(discarded)).Status));

        Assert.Null(await new RestoreMarker(_server.Store, _server.Commands).StartAsync(default));
        Assert.Equal((LastIndex, 410), (_server.Store.Current.LastRestoreIndex(watches: null), (await _server.GetAsync(discarded)).Status));
        foreach (ulong index in (ulong[])[saved, LastIndex]) Assert.Single(await ReadValuesAsync($"/v1/kv-history/app/?recurse&at={index}"));
    }

    [Fact]
    public async Task Snapshot_for_a_lower_level_drops_history_with_a_warning()
    {
        await PutAsync(Rule);
        await PutAsync("/v1/kv/app/a", "1");
        using MemoryStream measured = new(Capture()), original = new(Capture());
        Assert.Equal(2, SnapshotLevel.Measure(measured).Required.Level);
        await using var lowered = new DowngradedState(original, level: 1);
        _server.Store.Restore(lowered);
        ClusterState state = _server.Store.Current;
        Assert.Equal((false, true), (state.HasKvHistory, state.KvGet("app/a"u8, watches: null) is not null));
        Assert.Equal(
            ["skipped 1 KV history rules that need state level 2", "skipped 1 key versions that need state level 2"], lowered.Warnings);
    }

    [Theory]
    [InlineData("PUT", Rule, """{"MaxVersions":0}""", "MaxVersions must be between 1 and 1000")]
    [InlineData("PUT", Rule, """{"MaxVersions":1001}""", "MaxVersions must be between 1 and 1000")]
    [InlineData("PUT", Rule, """{"MaxAge":"-1h"}""", "MaxAge must be at least 1s")]
    [InlineData("PUT", Rule, """{"MaxAge":"soon"}""", "soon")]
    [InlineData("PUT", Rule, """{"MaxBytes":2000000000}""", "MaxBytes must be between")]
    [InlineData("PUT", Rule, """{"MaxCount":1}""", "MaxCount")]
    [InlineData("PUT", Rule, "{", "Request decode failed")]
    [InlineData("PUT", Rule + "sub/", "", "overlaps the rule for \"app/\"")]
    [InlineData("PUT", "/v1/operator/kv-history/", "", "overlaps the rule for \"app/\"")]
    [InlineData("PUT", "/v1/operator/kv-history/%ff", "", "valid UTF-8")]
    [InlineData("GET", "/v1/kv-history/", "", "Missing key name")]
    [InlineData("GET", "/v1/kv-history/other", "", "no history rule covers \"other\"")]
    [InlineData("GET", "/v1/kv-history/ap?recurse", "", "no history rule covers \"ap\"")]
    [InlineData("GET", "/v1/kv-history/app/a?at=-1", "", "Invalid at \"-1\"")]
    [InlineData("GET", "/v1/kv-history/app/a?at", "", "Invalid at \"\"")]
    [InlineData("GET", "/v1/kv-history/app/a?at=999", "", "index 999 is in the future")]
    [InlineData("GET", "/v1/kv-history/app/a?at=0", "", "Invalid at \"0\"")]
    [InlineData("GET", "/v1/kv-history/app/a?at=before:1", "", "Invalid at")]
    [InlineData("GET", "/v1/kv-history/app/a?at=-10m", "", "a duration such as 10m")]
    [InlineData("GET", "/v1/kv-history/app/a?at=2000-01-01", "", "a time such as")]
    [InlineData("GET", "/v1/kv-history/app/a?at=2001-01-01T00:00:00Z", "", "2001-01-01T00:00:00Z is in the future")]
    [InlineData("GET", "/v1/kv-history/other?at=10m", "", "no history rule covers")]
    [InlineData("DELETE", "/v1/kv-history/", "", "Missing key name")]
    [InlineData("DELETE", "/v1/kv-history/app/?recurse", "", "all versions of one key")]
    [InlineData("GET", "/v1/kv-history/app/a?limit=x", "", "Invalid limit")]
    [InlineData("PUT", "/v1/kv-rollback/app/a", "", "Missing at")]
    [InlineData("PUT", "/v1/kv-rollback/?at=3", "", "Missing key name")]
    [InlineData("PUT", "/v1/kv-rollback/other?at=3", "", "no history rule covers")]
    [InlineData("PUT", "/v1/kv-rollback/app/a?at=3&cas=0", "", "Invalid cas")]
    [InlineData("PUT", "/v1/kv-rollback/app/a?at=3&cas=999", "", "index 999 is in the future")]
    public async Task Bad_input_is_rejected_with_its_cause(string method, string target, string body, string cause)
    {
        await PutAsync(Rule);
        Reply reply = await _server.SendAsync(new HttpMethod(method), target, body.Length == 0 ? null : Encoding.UTF8.GetBytes(body));
        Assert.Equal(400, reply.Status);
        Assert.Contains(cause, reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Number_of_rules_is_limited()
    {
        for (int i = 0; i < 64; i++) await PutAsync($"/v1/operator/kv-history/{i}/");
        Assert.EndsWith("at most 64 rules", (await _server.PutAsync(Rule)).Body, StringComparison.Ordinal);
        await PutAsync("/v1/operator/kv-history/0/");
    }

    private async Task FillAsync(int count)
    {
        for (int i = 0; i < count; i++)
        {
            var entry = new DirEntry { Key = Encoding.UTF8.GetBytes($"app/{i}"), Value = [(byte)i], Flags = (ulong)i };
            await _server.Commands.ProposeAsync(new KvsRequest { Op = KvsOp.Set, DirEnt = entry });
        }
    }

    private async Task<Reply> PutAsync(string target, string? body = null)
    {
        Reply reply = await _server.PutAsync(target, body);
        Assert.True(reply.Status == 200, reply.Body);
        return reply;
    }

    private async Task<string[]> ReadValuesAsync(string target) =>
    [
        .. (await _server.GetAsync(target)).Json.EnumerateArray()
            .Select(static entry => $"{entry.GetProperty("Key")} {entry.GetProperty("Flags")} {entry.GetProperty("Value")}"),
    ];

    private byte[] Capture()
    {
        using var stream = new MemoryStream();
        _server.Store.Capture().WriteTo(stream, CancellationToken.None);
        return stream.ToArray();
    }
}
