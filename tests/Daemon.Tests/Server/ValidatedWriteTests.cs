using System.Text;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Server.Login;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests retries of ACL, config entry, intention, prepared query and rollback writes.</summary>
public sealed class ValidatedWriteTests : IAsyncLifetime
{
    private const string Master = AclFixture.Master;
    private const string Defaults = "{'Kind':'service-defaults','Name':'web','Protocol':'http'}";
    private const string Method = "'Type':'jwt','Config':{'JWTValidationPubKeys':[$pem],'BoundIssuer':'private-issuer'}";

    /// <summary>The values that replace the placeholders in targets and bodies.</summary>
    private readonly Dictionary<string, string> _values = [];
    private TestServer _server = null!;
    private Provider _provider = null!;

    /// <summary>The method, target and body of each kind of write. <c>$login</c> is the token of a logout.</summary>
    public static TheoryData<string, string, string> Writes => new()
    {
        { "PUT", "acl/token", "{'Policies':[{'Name':'p'}],'Roles':[{'Name':'r'}],'ExpirationTTL':'1h'}" },
        { "PUT", "acl/token", $"{{'AccessorID':'{AclFixture.Accessor}','SecretID':'{AclFixture.Secret}'}}" },
        { "PUT", "acl/token/$token", "{'Description':'changed'}" },
        { "PUT", "acl/token/$token/clone", "{}" },
        { "DELETE", "acl/token/$token", "" },
        { "PUT", "acl/policy", "{'Name':'new','Rules':'acl = \\'read\\''}" },
        { "PUT", "acl/policy/$policy", "{'Name':'renamed'}" },
        { "DELETE", "acl/policy/$policy", "" },
        { "PUT", "acl/role", "{'Name':'new','Policies':[{'Name':'builtin/global-read-only'}]}" },
        { "DELETE", "acl/role/$role", "" },
        { "PUT", "acl/auth-method", $"{{'Name':'new',{Method}}}" },
        { "DELETE", "acl/auth-method/m", "" },
        { "PUT", "acl/binding-rule", "{'AuthMethod':'m','BindType':'role','BindName':'r'}" },
        { "DELETE", "acl/binding-rule/$rule", "" },
        { "POST", "acl/login", "{'AuthMethod':'m','BearerToken':'$jwt'}" },
        { "POST", "acl/logout", "" },
        { "PUT", "config?cas=0", Defaults },
        { "DELETE", "config/service-defaults/db", "" },
        { "DELETE", "config/service-defaults/db?cas=$entry", "" },
        { "POST", "connect/intentions", "{'SourceName':'c','DestinationName':'d','Action':'allow'}" },
        { "PUT", "connect/intentions/exact?source=c&destination=d", "{'Action':'deny'}" },
        { "DELETE", "connect/intentions/$intention", "" },
        { "POST", "query", "{'Name':'new','Service':{'Service':'web'}}" },
        { "PUT", "query/$query", "{'Name':'renamed','Service':{'Service':'web'}}" },
        { "DELETE", "query/$query", "" },
        { "PUT", "kv-rollback/app/a?at=$version&cas=$last", "" },
    };

    public async ValueTask InitializeAsync()
    {
        _provider = await Provider.StartAsync();
        // This API version reports whether a deleted ACL object existed.
        _server = await TestServer.StartAsync(
            new HttpOptions { Acl = new() { Enabled = true, DefaultPolicy = "deny" }, ApiVersion = ApiVersion.V121 },
            new ServerConfig { RpcHoldTimeout = TimeSpan.FromSeconds(7) },
            acl: new TestAcl { Routing = new(isEnabled: true, "dc1", "dc1", static () => false) { HasMesh = true } });
        var routine = new AclLeaderRoutine(_server.AclContext!, AclFixture.Config, NullLogger.Instance);
        Assert.Null(await routine.StartAsync(default));
        await routine.StopAsync();
        await _server.MigrateIntentionsAsync();
        _values["$pem"] = JsonSerializer.Serialize(_provider.PublicKey);
        _values["$jwt"] = Sign("app");
        await CreateAsync("$policy", "PUT", "acl/policy", "{'Name':'p'}");
        await CreateAsync("$role", "PUT", "acl/role", "{'Name':'r'}");
        await CreateAsync("$token", "PUT", "acl/token", "{}", "AccessorID");
        await ExpectAsync("PUT", "acl/auth-method", $"{{'Name':'m',{Method}}}");
        await CreateAsync("$rule", "PUT", "acl/binding-rule", "{'AuthMethod':'m','BindType':'service','BindName':'app'}");
        await CreateAsync("$login", "POST", "acl/login", "{'AuthMethod':'m','BearerToken':'$jwt'}", "SecretID");
        await CreateAsync("$intention", "POST", "connect/intentions", "{'SourceName':'a','DestinationName':'b','Action':'allow'}");
        await CreateAsync("$query", "POST", "query", "{'Name':'q','Service':{'Service':'web'}}");
        await WriteAsync("$entry", "config", "{'Kind':'service-defaults','Name':'db'}");
        await ExpectAsync("PUT", "operator/kv-history/app/");
        await WriteAsync("$version", "kv/app/a", "1");
        await WriteAsync("$last", "kv/app/a", "2");
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _provider.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task Retry_with_a_key_returns_the_first_response_also_from_a_snapshot(string method, string target, string body)
    {
        Reply first = await ExpectAsync(method, target, body, "key-1");
        Assert.Equal(("key-1", null), (first.Header(IdempotencyKey.Header), first.Header(WriteRequests.ReplayedHeader)));
        _server.Store.Restore(new MemoryStream(Capture()));
        KeyValuePair<string, ulong>[] indexes = [.. _server.Store.Current.IndexRows()];

        Reply retry = await ExpectAsync(method, target, body, "key-1");
        Assert.Equal((first.Body, "true"), (retry.Body, retry.Header(WriteRequests.ReplayedHeader)));
        Reply other = await SendAsync(method, target + (target.Contains('?', StringComparison.Ordinal) ? "&x" : "?x"), body, "key-1");
        Assert.Equal((422, RpcErrors.KeyReused), (other.Status, other.Body));
        Assert.Equal(indexes, _server.Store.Current.IndexRows());
    }

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task Leader_retries_a_write_whose_commit_it_could_not_confirm(string method, string target, string body)
    {
        Assert.Null(await ReadOnlyPolicy.EnsureAsync(_server.AclContext!));
        ulong index = _server.Raft.LastIndex + 1;
        _server.Raft.ErrorAfterCommit = RaftErrors.LeadershipLost;
        Reply reply = await ExpectAsync(method, target, body);
        Assert.NotEqual("false", reply.Body.Trim());
        Assert.Equal(index, _server.Store.Current.IndexRows().Max(static row => row.Value));
    }

    [Theory]
    [InlineData("DELETE", "config/service-defaults/web", "", Defaults, "config/service-defaults/web", "http")]
    [InlineData(
        "PUT", "config", "{'Kind':'service-defaults','Name':'db'}", "{'Kind':'service-defaults','Name':'db','Protocol':'grpc'}",
        "config/service-defaults/db", "grpc")]
    public async Task Retry_of_a_write_without_effect_does_not_undo_a_later_write(
        string method, string target, string body, string later, string read, string expected)
    {
        Reply first = await ExpectAsync(method, target, body, "key-1");
        await ExpectAsync("PUT", "config", later);
        Assert.Equal(first.Body, (await ExpectAsync(method, target, body, "key-1")).Body);
        Assert.Equal(expected, Text(await ExpectAsync("GET", read), "Protocol"));
    }

    [Fact]
    public async Task Rejected_write_is_evaluated_again()
    {
        const string Body = "{'Name':'new','Policies':[{'Name':'later'}]}";
        Assert.Equal(500, (await SendAsync("PUT", "acl/role", Body, "key-1")).Status);
        await ExpectAsync("PUT", "acl/policy", "{'Name':'later'}");
        await ExpectAsync("PUT", "acl/role", Body, "key-1");
    }

    [Fact]
    public async Task Secrets_end_with_their_objects()
    {
        const string Body = $"{{'AccessorID':'{AclFixture.Accessor}'}}";
        string secret = Text(await ExpectAsync("PUT", "acl/token", Body, "key-1"), "SecretID");
        await ExpectAsync("POST", "acl/login", "{'AuthMethod':'m','BearerToken':'$jwt'}", "key-2");
        await ExpectAsync("DELETE", $"acl/token/{AclFixture.Accessor}");
        await ExpectAsync("DELETE", "acl/auth-method/m");
        string state = Encoding.Latin1.GetString(Capture());
        foreach (string text in (string[])[secret, _values["$login"], _values["$jwt"], "private-issuer", "key-1"])
            Assert.DoesNotContain(text, state, StringComparison.Ordinal);

        await ExpectAsync("PUT", "acl/token", Body);
        Assert.Equal("<hidden>", Text(await ExpectAsync("PUT", "acl/token", Body, "key-1"), "SecretID"));
    }

    [Fact]
    public async Task Each_bearer_token_has_its_own_keys_and_is_authenticated_again()
    {
        string first = Text(await ExpectAsync("POST", "acl/login", "{'AuthMethod':'m','BearerToken':'$jwt'}", "key-1"), "SecretID");
        Reply other = await ExpectAsync("POST", "acl/login", $"{{'AuthMethod':'m','BearerToken':'{Sign("other")}'}}", "key-1");
        Assert.NotEqual(first, Text(other, "SecretID"));

        await ExpectAsync("PUT", "acl/auth-method/m", $"{{{Method.Replace("private", "another", StringComparison.Ordinal)}}}");
        Assert.NotEqual(200, (await SendAsync("POST", "acl/login", "{'AuthMethod':'m','BearerToken':'$jwt'}", "key-1")).Status);
    }

    [Fact]
    public async Task Write_id_alone_does_not_return_the_result_of_another_caller()
    {
        var id = new WriteId { High = 1, Low = 2, Fingerprint = 3 };
        var create = new TokenSetRequest { Create = true, Token = Master, WriteId = id };
        Assert.Null((await _server.PortServices.CallAsync(AclTokenMethods.Set, create)).Error);

        var login = new LoginRequest { Auth = new() { AuthMethod = "m", BearerToken = _values["$jwt"] }, WriteId = id };
        Assert.Equal(RpcErrors.KeyReused, (await _server.PortServices.CallAsync(LoginCalls.Login, login)).Error);
        var put = new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = [1] }, Token = Master, WriteId = id };
        Assert.True(RpcErrors.IsKeyReused((await _server.PortServices.CallAsync(KvsMethods.Apply, put)).Error!));
    }

    [Fact]
    public async Task Retry_is_denied_once_its_permission_is_revoked()
    {
        await ExpectAsync("PUT", "acl/token/$token", "{'ServiceIdentities':[{'ServiceName':'web'}]}");
        string token = Text(await ExpectAsync("GET", "acl/token/$token"), "SecretID");
        Assert.Equal(200, (await SendAsync("PUT", "config", Defaults, "key-1", token)).Status);
        await ExpectAsync("PUT", "acl/token/$token", "{}");
        Assert.Equal(403, (await SendAsync("PUT", "config", Defaults, "key-1", token)).Status);
    }

    [Theory]
    [InlineData("acl/bootstrap", 403)]
    [InlineData("acl/create", 200)]
    public async Task Unprotected_write_warns_about_its_key(string target, int status)
    {
        Reply reply = await SendAsync("PUT", target, "{}", "key-1");
        Assert.Equal((status, null), (reply.Status, reply.Header(IdempotencyKey.Header)));
        Assert.Contains("ignored by this endpoint", reply.Header(HttpExchange.WarningHeader), StringComparison.Ordinal);
    }

    private static string Text(Reply reply, string property) => reply.Json.GetProperty(property).GetString()!;

    private string Sign(string subject)
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        return _provider.Sign($$"""{"iss":"private-issuer","sub":"{{subject}}","nbf":{{now - 60}},"exp":{{now + 3600}}}""");
    }

    private async Task CreateAsync(string name, string method, string target, string body, string property = "ID") =>
        _values[name] = Text(await ExpectAsync(method, target, body), property);

    private async Task WriteAsync(string indexName, string target, string body)
    {
        await ExpectAsync("PUT", target, body);
        _values[indexName] = $"{_server.Raft.LastIndex}";
    }

    private async Task<Reply> ExpectAsync(string method, string target, string body = "", string? key = null)
    {
        Reply reply = await SendAsync(method, target, body, key);
        Assert.True(reply.Status == 200, $"{method} {target}: {reply.Status} {reply.Body}");
        return reply;
    }

    private Task<Reply> SendAsync(string method, string target, string body, string? key, string token = Master)
    {
        (string, string) authorization = ("X-Consul-Token", target.StartsWith("acl/logout", StringComparison.Ordinal) ? _values["$login"] : token);
        return _server.SendAsync(
            new HttpMethod(method), "/v1/" + Expand(target), body.Length == 0 ? null : Encoding.UTF8.GetBytes(Expand(body)),
            key is null ? [authorization] : [authorization, (IdempotencyKey.Header, key)]);
    }

    private string Expand(string text) => _values.Aggregate(
        text.Replace('\'', '"'), static (expanded, value) => expanded.Replace(value.Key, value.Value, StringComparison.Ordinal));

    private byte[] Capture()
    {
        using var stream = new MemoryStream();
        _server.Store.Capture().WriteTo(stream, CancellationToken.None);
        return stream.ToArray();
    }
}
