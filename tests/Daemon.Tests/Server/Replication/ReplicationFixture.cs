using System.Text;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Server.Forwarding;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server.Replication;

/// <summary>A primary datacenter with ACLs, and a secondary datacenter that reaches it over loopback with a replication token.</summary>
internal sealed class ReplicationFixture : IAsyncDisposable
{
    public const string DocumentedRules = """acl = "write" operator = "read" service_prefix "" { policy = "read" }""";

    private const string ReplicationSecret = "aaaaaaaa-0000-4000-8000-00000000000f";

    private readonly TestPort _port;
    private string _policyId = "";

    private ReplicationFixture(TestServer primary, TestServer secondary)
    {
        (Primary, Secondary) = (primary, secondary);
        _port = TestPort.Open(primary);
        secondary.Datacenters.Add("dc1", "n1", _port.Address);
        Reader = new PrimaryReader(secondary, secondary.OtherDatacenters, () => Token, NullLogger.Instance);
    }

    public TestServer Primary { get; }

    public TestServer Secondary { get; }

    public PrimaryReader Reader { get; }

    /// <summary>The token that the secondary datacenter sends.</summary>
    public string Token { get; set; } = ReplicationSecret;

    public static async Task<ReplicationFixture> StartAsync()
    {
        var routing = new PrimaryRouting(isEnabled: true, "dc2", "dc1", static () => true) { HasMesh = true };
        var primaryRouting = new PrimaryRouting(isEnabled: true, "dc1", "dc1", static () => false) { HasMesh = true };
        var fixture = new ReplicationFixture(
            await TestServer.StartAsync(acl: new TestAcl { Routing = primaryRouting }),
            await TestServer.StartAsync(name: "n2", datacenter: "dc2", acl: new TestAcl { Routing = routing }));
        var routine = new AclLeaderRoutine(fixture.Primary.AclContext!, AclFixture.Config, NullLogger.Instance);
        Assert.Null(await routine.StartAsync(default));
        await routine.StopAsync();
        await fixture.Primary.MigrateIntentionsAsync();
        fixture._policyId = (await fixture.PutAsync("/v1/acl/policy", """{"Name":"replication"}""")).Json.GetProperty("ID").GetString()!;
        await fixture.SetRulesAsync(DocumentedRules);
        await fixture.PutAsync("/v1/acl/token", $$"""{"SecretID":"{{ReplicationSecret}}","Policies":[{"Name":"replication"}]}""");
        return fixture;
    }

    /// <summary>Replaces the rules of the replication token.</summary>
    public Task SetRulesAsync(string rules) =>
        PutAsync($"/v1/acl/policy/{_policyId}", $$"""{"Name":"replication","Rules":"{{rules.Replace("\"", "\\\"")}}"}""");

    /// <summary>Writes to the primary datacenter.</summary>
    public Task<Reply> PutAsync(string target, string body) => SendAsync(HttpMethod.Put, target, Encoding.UTF8.GetBytes(body));

    public Task DeleteAsync(string target) => SendAsync(HttpMethod.Delete, target, body: null);

    public Task<byte[]> SaveAsync() =>
        Primary.Http.Client.GetByteArrayAsync(new Uri($"/v1/snapshot?token={AclFixture.Master}", UriKind.Relative));

    public Task RestoreAsync(byte[] snapshot) => SendAsync(HttpMethod.Put, "/v1/snapshot", snapshot);

    /// <summary>Runs one replication round without blocking for a change.</summary>
    public ValueTask<ReplicationError?> ReplicateAsync(IReplicator replicator)
    {
        Reader.SkipNextWait();
        return replicator.ReplicateAsync(Reader, default);
    }

    public async ValueTask DisposeAsync()
    {
        await Secondary.DisposeAsync();
        await _port.DisposeAsync();
        await Primary.DisposeAsync();
    }

    private async Task<Reply> SendAsync(HttpMethod method, string target, byte[]? body)
    {
        Reply reply = await Primary.SendAsync(method, target, body, ("X-Consul-Token", AclFixture.Master));
        Assert.True(reply.Status == 200, reply.Body);
        return reply;
    }
}
