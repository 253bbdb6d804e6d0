using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>Tests that no stored ACL object keeps a server from establishing leadership, and that none gains access by it.</summary>
public sealed class AclLeaderRoutineTests
{
    private const string PolicyId = "aaaaaaaa-0000-4000-8000-000000000001";

    [Fact]
    public async Task Master_token_is_created_although_another_policy_has_the_built_in_name()
    {
        await using TestServer server = await TestServer.StartAsync(acl: new TestAcl());
        AclContext acl = server.AclContext!;
        Assert.Null(await acl.ApplyAsync(new AclPolicySetRequest([new AclPolicy { Id = PolicyId, Name = "global-management" }])));

        await GainLeadershipAsync(acl);

        Assert.Equal(AclPolicy.GlobalManagementId, Assert.Single(acl.State.AclTokenBySecret(AclFixture.Master, null).Value!.Policies!).Id);
        Assert.NotEqual(0ul, acl.State.AclBootstrapIndex);
    }

    [Theory]
    [InlineData("")]
    [InlineData(AclToken.AnonymousId)]
    public async Task Token_with_a_redacted_secret_loses_its_permissions(string accessor)
    {
        var routing = new PrimaryRouting(isEnabled: true, "dc2", "dc1", static () => true);
        await using TestServer server = await TestServer.StartAsync(datacenter: "dc2", acl: new TestAcl { Routing = routing });
        AclContext acl = server.AclContext!;
        var legacy = new LegacyAcl { Id = AclAuthorization.Hidden, Type = "management" };
        var current = new AclToken { AccessorId = accessor, SecretId = AclAuthorization.Hidden, Type = "management" };
        Assert.Null(accessor.Length == 0
            ? await acl.ApplyAsync(new LegacyAclRequest { Op = LegacyAclRequest.Set, Acl = legacy })
            : await acl.ApplyAsync(new AclTokenSetRequest { Tokens = [current] }));

        await GainLeadershipAsync(acl);

        Assert.Equal(accessor.Length == 0 ? null : "", acl.State.AclTokenBySecret(AclAuthorization.Hidden, null).Value?.Type);
    }

    private static async Task GainLeadershipAsync(AclContext acl)
    {
        var routine = new AclLeaderRoutine(acl, AclFixture.Config, NullLogger.Instance);
        Assert.Null(await routine.StartAsync(default));
        await routine.StopAsync();
    }
}
