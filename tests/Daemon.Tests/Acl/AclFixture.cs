using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>A server with ACLs enabled, a management token, and one sample token, policy and role.</summary>
public sealed class AclFixture : IAsyncLifetime
{
    public const string Master = "11111111-2222-3333-4444-555555555555";
    public const string Accessor = "aaaaaaaa-0000-4000-8000-000000000001";
    public const string Secret = "aaaaaaaa-0000-4000-8000-000000000002";
    public const string PolicyId = "aaaaaaaa-0000-4000-8000-000000000003";
    public const string RoleId = "aaaaaaaa-0000-4000-8000-000000000004";

    private readonly TestAcl _acl = new();

    internal static AclConfig Config { get; } = new() { Tokens = new() { Master = Master } };

    internal TestServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await TestServer.StartAsync(
            new HttpOptions { Acl = new() { Enabled = true, DefaultPolicy = "deny" } },
            time: new FakeTimeProvider(new DateTimeOffset(2026, 12, 18, 15, 0, 0, TimeSpan.Zero)),
            acl: _acl);
        var routine = new AclLeaderRoutine(Server.AclContext!, Config, NullLogger.Instance);
        Assert.Null(await routine.StartAsync(default));
        await routine.StopAsync();
        _acl.Ids.Enqueue(PolicyId);
        await StoreAsync("policy", """{"Name":"p1","Description":"one","Rules":"key_prefix \"app/\" { policy = \"read\" }","Datacenters":["dc1","dc2"]}""");
        _acl.Ids.Enqueue(RoleId);
        await StoreAsync("role", """{"Name":"r1","Policies":[{"Name":"p1"}],"ServiceIdentities":[{"ServiceName":"web"}]}""");
        await StoreAsync("token", $$"""
            {"AccessorID":"{{Accessor}}","SecretID":"{{Secret}}","Description":"tok","Policies":[{"Name":"p1"}],"Roles":[{"Name":"r1"}],
            "NodeIdentities":[{"NodeName":"n1","Datacenter":"dc1"}],"ExpirationTTL":"1h"}
            """);
    }

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    internal Task<Reply> QueryAsync(string method, string target, string? body = null, string token = Master) => Server.SendAsync(
        new HttpMethod(method), target, body is null ? null : System.Text.Encoding.UTF8.GetBytes(body),
        token.Length == 0 ? [] : [("X-Consul-Token", token)]);

    private async Task StoreAsync(string kind, string body)
    {
        Reply reply = await QueryAsync("PUT", "/v1/acl/" + kind, body);
        Assert.True(reply.Status == 200, reply.Body);
    }
}
