using System.IO.Compression;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server;

public sealed class SnapshotTests : IAsyncLifetime
{
    private const string NewerEntry = """{"Kind":"service-defaults","Name":"web","MaxInboundConnections":7}""";

    private TestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync();

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Saved_state_is_restored()
    {
        await _server.PutAsync("/v1/kv/kept", "1");
        string session = await _server.CreateSessionAsync();
        byte[] archive = await SaveAsync();
        await _server.PutAsync("/v1/kv/kept", "2");
        await _server.PutAsync("/v1/kv/later", "x");
        await _server.PutAsync("/v1/session/destroy/" + session);

        Reply restored = await _server.PutAsync("/v1/snapshot", archive);
        Assert.Equal((200, ""), (restored.Status, restored.Body));
        Assert.Equal(1, _server.Retaken);
        Assert.Equal("1", (await _server.GetAsync("/v1/kv/kept?raw")).Body);
        Assert.Equal(404, (await _server.GetAsync("/v1/kv/later")).Status);
        Assert.Equal(1, (await _server.GetAsync("/v1/session/info/" + session)).Json.GetArrayLength());
    }

    [Fact]
    public async Task Save_sets_the_content_type_and_query_headers()
    {
        using HttpResponseMessage response = await _server.Http.Client.GetAsync(new Uri("/v1/snapshot", UriKind.Relative));
        Assert.Equal("application/x-gzip", response.Content.Headers.ContentType!.ToString());
        Assert.True(ulong.Parse(response.Headers.GetValues("X-Consul-Index").Single()) >= 1);
        Assert.Equal("true", response.Headers.GetValues("X-Consul-Knownleader").Single());
        Assert.Equal("0", response.Headers.GetValues("X-Consul-Lastcontact").Single());
        Assert.Equal("blocking-query", response.Headers.GetValues("X-Consul-Query-Backend").Single());
    }

    [Fact]
    public async Task Archive_is_compressed_again_when_the_client_accepts_gzip()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/snapshot");
        request.Headers.Add("Accept-Encoding", "gzip");
        using HttpResponseMessage response = await _server.Http.Client.SendAsync(request);
        Assert.Equal("gzip", response.Content.Headers.ContentEncoding.Single());
        await using var inner = new GZipStream(await response.Content.ReadAsStreamAsync(), CompressionMode.Decompress);
        using var archive = new MemoryStream();
        await inner.CopyToAsync(archive);
        Assert.Equal(200, (await _server.PutAsync("/v1/snapshot", archive.ToArray())).Status);
    }

    [Fact]
    public async Task Restore_wakes_all_blocking_queries()
    {
        await _server.PutAsync("/v1/kv/watched", "1");
        byte[] archive = await SaveAsync();
        ulong index = (await _server.GetAsync("/v1/kv/watched")).Index;
        Task<Reply> watch = _server.GetAsync($"/v1/kv/watched?index={index}&wait=60s");
        await Until.True(() => _server.Store.Watches.Sleeping > 0);
        await _server.PutAsync("/v1/snapshot", archive);
        Assert.Equal(200, (await watch.WaitAsync(Until.Deadline)).Status);
    }

    [Theory]
    [InlineData("/v1/kv/watched?")]
    [InlineData("/v1/kv/?recurse&stale&")]
    [InlineData("/v1/health/service/web?")]
    public async Task Blocking_query_that_missed_a_restore_returns_early(string target)
    {
        await ChangeAsync(1);
        byte[] archive = await SaveAsync();
        Reply saved = await _server.GetAsync(target);
        await ChangeAsync(2);
        ulong discarded = (await _server.GetAsync(target)).Index;
        await _server.PutAsync("/v1/snapshot", archive);

        Reply restored = await _server.GetAsync($"{target}index={discarded}&wait=10m").WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal((saved.Index, saved.Body), (restored.Index, restored.Body));

        // Indexes that are not from the discarded history block as usual.
        foreach (ulong index in new[] { restored.Index, _server.Raft.LastIndex + 1 })
        {
            long start = TimeProvider.System.GetTimestamp();
            await _server.GetAsync($"{target}index={index}&wait=1s");
            Assert.True(TimeProvider.System.GetElapsedTime(start) > TimeSpan.FromMilliseconds(900));
        }

        async Task ChangeAsync(int value)
        {
            await _server.PutAsync("/v1/kv/watched", $"{value}");
            await _server.PutAsync("/v1/catalog/register", $$$"""{"Node":"n2","Address":"10.0.0.2","Service":{"Service":"web","Port":{{{value}}}}}""");
        }
    }

    [Fact]
    public async Task Corrupt_archives_change_nothing()
    {
        await _server.PutAsync("/v1/kv/k", "1");
        byte[] archive = await SaveAsync();
        byte[] flipped = [.. archive];
        flipped[archive.Length / 2] ^= 0x10;
        foreach (byte[] bad in new[] { "no archive"u8.ToArray(), [], archive[..(archive.Length / 2)], flipped })
        {
            Reply rejected = await _server.PutAsync("/v1/snapshot", bad);
            Assert.Equal(500, rejected.Status);
            Assert.NotEqual("", rejected.Body);
        }

        Assert.StartsWith(
            "failed to decompress snapshot: ", (await _server.PutAsync("/v1/snapshot", Encoding.ASCII.GetBytes("no archive"))).Body, StringComparison.Ordinal);
        Assert.Equal("1", (await _server.GetAsync("/v1/kv/k?raw")).Body);
        Assert.Equal(0, _server.Retaken);
    }

    [Fact]
    public async Task Save_and_restore_errors()
    {
        byte[] archive = await SaveAsync();
        Assert.Equal(200, (await _server.GetAsync("/v1/snapshot?stale&consistent")).Status);
        Assert.Equal((500, "stale not allowed for restore"), Both(await _server.PutAsync("/v1/snapshot?stale", archive)));
        Assert.Equal((500, "No path to datacenter"), Both(await _server.PutAsync("/v1/snapshot?dc=other", archive)));
        Assert.Equal((500, "No path to datacenter"), Both(await _server.GetAsync("/v1/snapshot?dc=other")));
        _server.Raft.VerifyError = "not now";
        Assert.Equal((500, "not now"), Both(await _server.GetAsync("/v1/snapshot")));
        _server.Raft.Role = RaftRole.Follower;
        Assert.Equal((500, "No cluster leader"), Both(await _server.GetAsync("/v1/snapshot")));
        Assert.Equal((500, "No cluster leader"), Both(await _server.PutAsync("/v1/snapshot", archive)));
        Assert.Equal(200, (await _server.GetAsync("/v1/snapshot?stale")).Status);
    }

    [Fact]
    public async Task Temp_file_creation_failure_uses_Consul_wording()
    {
        byte[] archive = await SaveAsync();
        string missing = Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString());
        using var snapshots = new SnapshotService(_server, _server.Gate, _server.Levels, _server.Snapshots, missing, static _ => default, NullLogger.Instance);
        Assert.Equal(
            "failed to create temp snapshot file: no such file or directory",
            (await snapshots.RestoreAsync(new DcSpecificRequest(), new MemoryStream(archive))).Error);
    }

    [Fact]
    public async Task A_corrupt_snapshot_fails_before_anything_is_sent()
    {
        using var snapshots = new SnapshotService(
            _server, _server.Gate, _server.Levels, new DamagedAtTheEnd(), Path.GetTempPath(), static _ => default, NullLogger.Instance);
        Assert.Equal("failed to write snapshot file: a wrong checksum", (await snapshots.SaveAsync(new DcSpecificRequest())).Error);
    }

    [Fact]
    public async Task Restore_response_lists_skipped_records()
    {
        using ReadSnapshot saved = await SnapshotArchive.ReadAsync(new MemoryStream(await SaveAsync()), Path.GetTempPath());
        using var state = new MemoryStream();
        await saved.State.CopyToAsync(state);
        // A resource of the v2 API, whose ID has a type with the group "a" and the kind "b".
        byte[] resource = [42, 0xaa, 0x0a, 8, 0x1a, 6, 0x0a, 1, (byte)'a', 0x1a, 1, (byte)'b'];
        state.Write([.. resource, .. resource]);
        state.Position = 0;
        using var archive = new MemoryStream();
        await SnapshotArchive.WriteAsync(archive, saved.Meta with { Size = state.Length }, state);

        Reply restored = await _server.PutAsync("/v1/snapshot", archive.ToArray());
        Assert.Equal((200, "skipped 2 resources of the type a.b: not supported\n"), (restored.Status, restored.Body));
    }

    [Fact]
    public async Task Restore_is_a_write_of_the_level_of_its_content()
    {
        await using TestServer source = await TestServer.StartAsync();
        Assert.Equal(200, (await source.PutAsync("/v1/config", NewerEntry)).Status);
        byte[] archive = await source.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative));
        await _server.PutAsync("/v1/kv/kept", "1");
        Func<string, ServerTags?> current = _server.FindLevelTags;
        _server.FindLevelTags = static _ => null;
        Reply rejected = await _server.PutAsync("/v1/snapshot", archive);
        Assert.Equal(400, rejected.Status);
        Assert.Contains("need newer servers", rejected.Body, StringComparison.Ordinal);
        Assert.Equal((0, "1"), (_server.Levels.Level, (await _server.GetAsync("/v1/kv/kept?raw")).Body));

        _server.FindLevelTags = current;
        Assert.Equal((200, ""), Both(await _server.PutAsync("/v1/snapshot", archive)));
        Assert.Equal(1, _server.Levels.Level);
        Assert.Equal(7, (await _server.GetAsync("/v1/config/service-defaults/web")).Json.GetProperty("MaxInboundConnections").GetInt32());
    }

    [Fact]
    public async Task Describing_fields_are_dropped_beside_old_servers()
    {
        await using TestServer source = await TestServer.StartAsync();
        await source.PutAsync("/v1/catalog/register", """{"Node":"a","Address":"10.0.0.1","Locality":{"Region":"x"}}""");
        byte[] archive = await source.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative));
        _server.FindLevelTags = static _ => null;
        Assert.Equal((200, "registrations: dropped unsupported fields: Locality\n"), Both(await _server.PutAsync("/v1/snapshot", archive)));
        Assert.Equal((0, null), (_server.Levels.Level, _server.Store.Current.FindNode("a")!.Locality));
    }

    [Fact]
    public async Task Restore_never_lowers_the_level()
    {
        byte[] archive = await SaveAsync();
        Assert.Equal(200, (await _server.PutAsync("/v1/config", NewerEntry)).Status);
        Assert.Equal((200, ""), Both(await _server.PutAsync("/v1/snapshot", archive)));
        Assert.Equal((1, 404), (_server.Levels.Level, (await _server.GetAsync("/v1/config/service-defaults/web")).Status));
    }

    [Fact]
    public async Task Snapshot_saved_at_level_0_is_restored_beside_old_servers()
    {
        await using TestServer source = await TestServer.StartAsync();
        Assert.Equal(200, (await source.PutAsync("/v1/config", NewerEntry)).Status);
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        string file = Path.Combine(folder.FullName, "x.snap");
        CliRun run = await CliRun.Create("snapshot", "save", $"-http-addr={source.Http.Client.BaseAddress!.Authority}", "-level=0", file);
        Assert.Equal((0, "Warning: service-defaults config entries: dropped unsupported fields: MaxInboundConnections\n"), (run.Exit, run.Error));
        Assert.DoesNotContain("state-level", (await CliRun.Create("snapshot", "decode", file)).Out, StringComparison.Ordinal);
        Assert.Single(folder.GetFiles());

        _server.FindLevelTags = static _ => null;
        Assert.Equal((200, ""), Both(await _server.PutAsync("/v1/snapshot", await File.ReadAllBytesAsync(file))));
        Assert.Equal((0, 200), (_server.Levels.Level, (await _server.GetAsync("/v1/config/service-defaults/web")).Status));
        folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("/v1/snapshot")]
    [InlineData("/v1/snapshot?stale")]
    public async Task Archive_has_the_results_of_keys_but_not_those_of_agents(string target)
    {
        await _server.Levels.RaiseAsync(WriteId.Feature, RaiseCause.Write);
        WriteId[] ids = [new() { Low = 1 }, new() { Low = 2, MayBeApplied = true }, new() { Low = 3, Fingerprint = 1 }];
        foreach (WriteId id in ids)
            await _server.Commands.ProposeAsync(new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = [1] }, WriteId = id });
        int level = _server.Levels.Level;

        byte[] archive = await _server.Http.Client.GetByteArrayAsync(new Uri(target, UriKind.Relative));

        using ReadSnapshot saved = await SnapshotArchive.ReadAsync(new MemoryStream(archive), Path.GetTempPath());
        Assert.Equal((false, false, true, 0), Load(saved.State));
        await using Stream stored = _server.Snapshots.Open(_server.Snapshots.List()[0]);
        Assert.Equal((true, true, true, level), Load(stored));

        (bool Automatic, bool Retried, bool Keyed, int Level) Load(Stream state)
        {
            _server.Store.Restore(state);
            WriteResults results = _server.Store.WriteResults;
            return (results.Contains(ids[0]), results.Contains(ids[1]), results.Contains(ids[2]), _server.Store.Current.Level);
        }
    }

    private async Task<byte[]> SaveAsync() => await _server.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative));

    private static (int Status, string Body) Both(Reply reply) => (reply.Status, reply.Body);

    private sealed class DamagedAtTheEnd : ISnapshotStore
    {
        public string Location => "nowhere";

        public IReadOnlyList<SnapshotMeta> List() => [];

        public IReadOnlyList<string> FindDamage() => [];

        public ISnapshotSink Create(ulong index, ulong term, ClusterConfiguration configuration, ulong configurationIndex) =>
            throw new NotSupportedException();

        public Stream Open(SnapshotMeta snapshot) => new State();

        public void Remove(SnapshotMeta snapshot) => throw new NotSupportedException();

        private sealed class State() : MemoryStream(new byte[1 << 20])
        {
            public override int Read(byte[] buffer, int offset, int count) =>
                Position < Length ? base.Read(buffer, offset, count) : throw new InvalidDataException("a wrong checksum");
        }
    }
}
