using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Text;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>A server with ACLs and a given <c>api_version</c>. Request bodies use single quotes in place of double quotes.</summary>
internal sealed class VersionedAclServer(TestServer server) : IAsyncDisposable
{
    public TestServer Server => server;

    public static async Task<VersionedAclServer> StartAsync(string version = "1.10", bool isBootstrapped = true)
    {
        TestServer server = await TestServer.StartAsync(new HttpOptions { ApiVersion = ApiVersion.Find(version)! }, acl: new TestAcl());
        var routine = new AclLeaderRoutine(server.AclContext!, isBootstrapped ? AclFixture.Config : new AclConfig(), NullLogger.Instance);
        Assert.Null(await routine.StartAsync(default));
        await routine.StopAsync();
        return new VersionedAclServer(server);
    }

    public Task<Reply> SendAsync(string method, string target, string? body = null, string token = AclFixture.Master) => server.SendAsync(
        new HttpMethod(method), "/v1/" + target, body is null ? null : Encoding.UTF8.GetBytes(body.Replace('\'', '"')),
        token.Length == 0 ? [] : [("X-Consul-Token", token)]);

    /// <summary>Sends a request that must succeed.</summary>
    public async Task<JsonElement> CallAsync(string method, string target, string? body = null, string token = AclFixture.Master)
    {
        Reply reply = await SendAsync(method, target, body, token);
        Assert.True(reply.Status == 200, $"{method} {target}: {reply.Status} {reply.Body}");
        return reply.Json;
    }

    /// <summary>Creates a token and returns its secret.</summary>
    public async Task<string> CreateTokenAsync(string body) => (await CallAsync("PUT", "acl/token", body)).GetProperty("SecretID").GetString()!;

    /// <param name="permission">Such as <c>service:write:web</c> or <c>mesh:read</c>.</param>
    public async Task<bool> AllowsAsync(string secret, string permission)
    {
        string[] parts = permission.Split(':');
        string body = $"[{{'Resource':'{parts[0]}','Access':'{parts[1]}','Segment':'{parts.ElementAtOrDefault(2)}'}}]";
        return (await CallAsync("POST", "internal/acl/authorize", body, secret))[0].GetProperty("Allow").GetBoolean();
    }

    public Task<CliRun> RunAsync(params string[] arguments) => CliRun.Create(["acl", .. arguments], new()
    {
        ["CONSUL_HTTP_ADDR"] = server.Http.Client.BaseAddress!.Authority,
        ["CONSUL_HTTP_TOKEN"] = AclFixture.Master,
    });

    /// <summary>Runs an <c>acl</c> command that must succeed, and returns its output.</summary>
    public async Task<string> OutputAsync(params string[] arguments)
    {
        CliRun run = await RunAsync(arguments);
        Assert.Equal((0, ""), (run.Exit, run.Error));
        return run.Out;
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();
}
