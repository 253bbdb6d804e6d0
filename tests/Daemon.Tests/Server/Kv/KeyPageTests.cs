using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server;

public sealed class KeyPageTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync();

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Key_listing_is_paginated()
    {
        foreach (string key in new[] { "a", "b/1", "b/2", "b/3/x", "c", "d/e" }) await _server.PutAsync("/v1/kv/" + key, "v");
        Assert.Equal("""{"Keys":["a","b/"],"Next":"b/"}""", await Read("separator=/&limit=2"));
        Assert.Equal("""{"Keys":["c","d/"],"Next":null}""", await Read("separator=/&limit=2&after=b/"));
        Assert.Equal("""{"Keys":["b/1","b/2","b/3/"],"Next":null}""", await Read("separator=/&prefix=b/"));
        Assert.Equal("""{"Keys":["b/1","b/2","b/3/x"],"Next":null}""", await Read("prefix=b/"));
        Assert.Equal("""{"Keys":[],"Next":null}""", await Read("prefix=none/"));
    }

    [Fact]
    public async Task Keys_are_found_by_name_and_by_value()
    {
        await _server.PutAsync("/v1/kv/conf/Database", "x");
        await _server.PutAsync("/v1/kv/conf/other", "host=DATABASE-7");
        await _server.PutAsync("/v1/kv/database", "x");
        Assert.Equal("""{"Keys":["conf/Database","database"],"Next":null}""", await Read("contains=dataBASE"));
        Assert.Equal("""{"Keys":["conf/Database"],"Next":null}""", await Read("prefix=conf/&contains=data"));
        Assert.Equal("""{"Keys":["conf/Database","conf/other"],"Next":null}""", await Read("prefix=conf/&contains=data&in=values"));
    }

    [Theory]
    [InlineData("limit=0", "Bad request: limit must be a number from 1 to 10000")]
    [InlineData("limit=x", "Bad request: limit must be a number from 1 to 10000")]
    [InlineData("limit=10001", "Bad request: limit must be a number from 1 to 10000")]
    [InlineData("prefix=a/&after=b", "Bad request: after must be a key with the prefix")]
    public async Task Invalid_parameter_is_reported(string query, string text)
    {
        Reply reply = await _server.GetAsync("/v1/internal/ui/keys?" + query);
        Assert.Equal((400, text), (reply.Status, reply.Body));
    }

    [Fact]
    public async Task Blocking_query_wakes_only_on_changes_under_the_prefix()
    {
        await _server.PutAsync("/v1/kv/a/1", "x");
        Reply first = await _server.GetAsync("/v1/internal/ui/keys?prefix=a/");
        Task<Reply> waiting = _server.GetAsync($"/v1/internal/ui/keys?prefix=a/&wait=20s&index={first.Index}");
        await _server.PutAsync("/v1/kv/b", "x");
        await _server.PutAsync("/v1/kv/a/2", "x");
        Reply changed = await waiting;
        Assert.Equal("""{"Keys":["a/1","a/2"],"Next":null}""", changed.Body);
        Assert.True(changed.Index > first.Index + 1);
    }

    [Fact]
    public async Task Keys_that_a_token_may_not_read_are_filtered_out()
    {
        foreach (string key in new[] { "a/1", "b/2", "b/3", "c/4" }) await _server.PutAsync("/v1/kv/" + key, "secret");
        Authorizer authorizer = TestAuthorizers.Create("key_prefix \"\" { policy = \"read\" }\nkey_prefix \"b/\" { policy = \"deny\" }");
        var request = new KeyPageRequest { Separator = "/"u8.ToArray(), Limit = 1 };
        KeyPage first = KeyPages.Read(_server.Store.Current, request, authorizer, out _);
        Assert.Equal(("a/", "a/"), (Encoding.UTF8.GetString(first.Keys![0].Span), Encoding.UTF8.GetString(first.Next.Span)));
        request.After = first.Next;
        KeyPage second = KeyPages.Read(_server.Store.Current, request, authorizer, out _);
        Assert.Equal(("c/", true), (Encoding.UTF8.GetString(second.Keys![0].Span), second.Next.IsEmpty));
    }

    /// <summary>For any set of keys, the concatenated pages equal the standard key listing.</summary>
    [Fact]
    public void Pages_add_up_to_the_full_listing()
    {
        var random = new Random(4711);
        for (int round = 0; round < 200; round++)
        {
            foreach (byte[] key in _server.Store.Current.KvList(default, null).Value.Select(static entry => entry.GetKeyArray()).ToArray()) Write(KvsOp.Delete, key);
            for (int i = random.Next(60); i > 0; i--) Write(KvsOp.Set, RandomKey(random));
            byte[] prefix = random.Next(2) == 0 ? [] : "a/"u8.ToArray();
            var request = new KeyPageRequest { Prefix = prefix, Separator = random.Next(4) == 0 ? default : "/"u8.ToArray(), Limit = random.Next(1, 8) };
            var found = new List<string>();
            while (true)
            {
                KeyPage page = KeyPages.Read(_server.Store.Current, request, Authorizer.ManageAll, out _);
                found.AddRange(page.Keys!.Select(static key => Convert.ToHexString(key.Span)));
                if (page.Next.IsEmpty) break;
                Assert.True(page.Next.Span.SequenceCompareTo(request.After.Span) > 0);
                request.After = page.Next;
            }

            var whole = new KeyListRequest { Prefix = prefix, Separator = request.Separator };
            KeyNames expected = KvKeys.List(_server.Store.Current, whole, Authorizer.ManageAll, null, out _).Value;
            Assert.Equal(KeyNamesTests.Unpack(expected).Select(static key => Convert.ToHexString(key)), found);
        }
    }

    [Theory]
    [InlineData("Abc", "abc", true)]
    [InlineData("xxaab", "ab", true)]
    [InlineData("aaa", "aaaa", false)]
    [InlineData("Straße", "SSE", false)]
    [InlineData("Straße", "aße", true)]
    [InlineData("[", "{", false)]
    public void Search_is_ascii_case_insensitive(string text, string word, bool expected) =>
        Assert.Equal(expected, KeyPages.Contains(Encoding.UTF8.GetBytes(text), Encoding.UTF8.GetBytes(word)));

    private static byte[] RandomKey(Random random)
    {
        string alphabet = "ab/\xff";
        return [.. Enumerable.Range(0, random.Next(1, 7)).Select(_ => (byte)alphabet[random.Next(alphabet.Length)])];
    }

    private void Write(string op, byte[] key)
    {
        ValueTask<RpcResult<bool>> written = _server.Services.CallAsync(
            Daemon.Rpc.Methods.KvsMethods.Apply, new KvsRequest { Op = op, DirEnt = new DirEntry { Key = key, Value = [] } });
        Assert.Null(written.AsTask().GetAwaiter().GetResult().Error);
    }

    private async Task<string> Read(string query)
    {
        Reply reply = await _server.GetAsync("/v1/internal/ui/keys?" + query);
        Assert.Equal(200, reply.Status);
        Assert.NotEqual(default, JsonElement.Parse(reply.Body));
        return reply.Body;
    }
}
