using System.IO.Compression;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Tests.Server.Forwarding;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Client;

/// <summary>A client agent that holds KV results responds exactly as the server does.</summary>
public sealed class ConditionalKvTests : IAsyncLifetime
{
    private const string Big = "/v1/kv/app/big";
    private const string Filtered = "X-Consul-Results-Filtered-By-ACLs";
    private const string ReadAll = """key_prefix "" { policy = "read" } """;
    private const string HideBig = ReadAll + """key "app/big" { policy = "deny" }""";

    private GuardedAgent _leader = null!;
    private TestPort _port = null!;
    private ConditionalClient _client = null!;

    public static TheoryData<string> Targets => [Big, Big + "?raw", "/v1/kv/app/?recurse", "/v1/kv/app/?keys", "/v1/kv/app/?keys&pretty"];

    public async ValueTask InitializeAsync()
    {
        _leader = await GuardedAgent.StartAsync();
        _port = TestPort.Open(_leader.Server);
        _client = await ConditionalClient.StartAsync(_port.Address);
        await PutAsync(Big, Large('a'));
        await PutAsync("/v1/kv/app/small", "s");
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _port.DisposeAsync();
        await _leader.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(Targets))]
    public async Task Responses_follow_every_change(string target)
    {
        Func<Task>[] changes =
        [
            () => PutAsync(Big, Large('b')),
            () => PutAsync(Big + "?flags=7", Large('b')),
            () => PutAsync("/v1/kv/app/a<b", "new"),
            () => PutAsync(Big, "short"),
            () => PutAsync(Big, Large('c')),
            () => _leader.ManageAsync("DELETE", Big),
            () => _leader.ManageAsync("DELETE", "/v1/kv/app/?recurse"),
        ];
        await HoldAsync(target, _leader.Manager);
        foreach (Func<Task> change in changes)
        {
            await change();
            for (int i = 0; i < 4; i++) await AssertSameAsync(target, _leader.Manager);
        }

        Assert.Equal(404, (await _client.GetAsync(target, _leader.Manager)).Status);
    }

    [Theory]
    [MemberData(nameof(Targets))]
    public async Task Held_result_is_authorized_for_every_read(string target)
    {
        AclToken token = null!;
        string secret = await _leader.SecretAsync(ReadAll, created => token = created);
        string limited = await _leader.SecretAsync(HideBig);
        await HoldAsync(target, secret);
        Reply whole = await AssertSameAsync(target, secret);
        for (int i = 0; i < 3; i++)
        {
            Assert.NotEqual(whole.Body, (await AssertSameAsync(target, limited)).Body);
            Assert.Equal(whole.Body, (await AssertSameAsync(target, secret)).Body);
        }

        await _leader.ProposeAsync(
            CommandType.AclTokenDelete, new AclTokenDeleteRequest([token.AccessorId]), AclTokenDeleteRequestCodec.Write);
        Assert.Equal(403, (await _client.GetAsync(target, secret)).Status);
    }

    [Fact]
    public async Task Small_value_is_never_held()
    {
        for (int i = 0; i < 5; i++)
        {
            await AssertSameAsync("/v1/kv/app/small", _leader.Manager);
            Assert.Null(_client.LastPatch);
        }
    }

    [Fact]
    public async Task Compressed_value_follows_changes()
    {
        foreach (char letter in "bcd")
        {
            await PutAsync(Big, Large(letter));
            string expected = await _leader.ManageAsync("GET", Big);
            for (int i = 0; i < 4; i++)
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, Big);
                request.Headers.Add("X-Consul-Token", _leader.Manager);
                request.Headers.Add("Accept-Encoding", "gzip");
                using HttpResponseMessage response = await _client.Http.SendAsync(request);
                using var text = new StreamReader(new GZipStream(await response.Content.ReadAsStreamAsync(), CompressionMode.Decompress));
                Assert.Equal(expected, await text.ReadToEndAsync());
            }

            Assert.True(_client.WasUnchanged);
        }
    }

    [Fact]
    public async Task Long_key_list_follows_a_renamed_key()
    {
        const string Target = "/v1/kv/many/?keys";
        foreach (int[] chunk in Enumerable.Range(1000, 600).Chunk(50))
        {
            IEnumerable<string> operations = chunk.Select(static i => $$$"""{"KV":{"Verb":"set","Key":"many/{{{i}}}"}}""");
            await PutAsync("/v1/txn", $"[{string.Join(',', operations)}]");
        }

        await HoldAsync(Target, _leader.Manager);
        await _leader.ManageAsync("DELETE", "/v1/kv/many/1599");
        await PutAsync("/v1/kv/many/1600", "");
        Assert.EndsWith("\"many/1598\",\"many/1600\"]", (await AssertSameAsync(Target, _leader.Manager)).Body, StringComparison.Ordinal);
    }

    private static string Large(char letter) => new(letter, KvsMethods.HeldValueMin);

    private Task<string> PutAsync(string target, string value) => _leader.ManageAsync("PUT", target, value);

    private async Task HoldAsync(string target, string secret)
    {
        for (int i = 0; i < 4; i++) await AssertSameAsync(target, secret);
        Assert.True(_client.WasUnchanged);
    }

    private async Task<Reply> AssertSameAsync(string target, string secret)
    {
        Reply expected = await _leader.SendAsync("GET", target, null, secret);
        Reply actual = await _client.GetAsync(target, secret);
        Assert.Equal(expected.Status, actual.Status);
        if (expected.Status == 403) return actual;
        Assert.Equal((expected.Body, expected.Index, expected.Header(Filtered)), (actual.Body, actual.Index, actual.Header(Filtered)));
        return actual;
    }
}
