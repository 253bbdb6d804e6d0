using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Tests ACLs against a real Consul, both with replication between two datacenters and within one datacenter.</summary>
public sealed class AclTests
{
    private const string Master = "11111111-2222-3333-4444-555555555555";
    private const string Times = """
        "gossip_lan":{"gossip_interval":"20ms","probe_interval":"200ms","probe_timeout":"100ms","suspicion_mult":2},
        "performance":{"raft_multiplier":1,"leave_drain_time":"10ms"}
        """;

    private static readonly string[] s_copied = ["/v1/acl/policies", "/v1/acl/roles", "/v1/acl/tokens"];

    /// <summary>
    /// Creates, updates and deletes in the primary datacenter replicate to the secondary, whichever of the two runs Consul.
    /// </summary>
    [PeerTheory(ConsulAgent.Name)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ACLs_are_replicated_to_the_other_datacenter(bool ourPrimary)
    {
        string ourTokens = ourPrimary ? $"\"master\":\"{Master}\"" : $"\"replication\":\"{Master}\"";
        string theirTokens = ourPrimary ? $"replication=\"{Master}\"" : $"master=\"{Master}\"";
        string primary = ourPrimary ? "dc1" : "dc2";
        using ConsulAgent theirs = await ConsulAgent.StartAsync(
            "theirs", "-server", "-bootstrap", "-datacenter=dc2",
            $"-hcl=primary_datacenter=\"{primary}\" acl{{enabled=true default_policy=\"deny\" enable_token_replication=true tokens{{{theirTokens}}}}}");
        using Agent ours = await Agent.StartAsync(new AgentOptions
        {
            NodeName = "ours",
            Config = $$$"""
                {{{{Times}}},"retry_join_wan":["127.0.0.1:{{{theirs.WanPort}}}"],"primary_datacenter":"{{{primary}}}",
                 "acl":{"enabled":true,"default_policy":"deny","enable_token_replication":true,"tokens":{{{{ourTokens}}} } } }
                """,
        });
        Api first = ourPrimary ? ours.Api : theirs.Api, second = ourPrimary ? theirs.Api : ours.Api;
        await Until.True(async () => (await first.Get($"/v1/acl/token/self?token={Master}")).Status == 200, "the primary knows the master token");
        string policy = await MakeAsync(first, "policy", """{"Name":"p","Rules":"key_prefix \"a/\" { policy = \"write\" }"}""");
        string role = await MakeAsync(first, "role", """{"Name":"r","Policies":[{"Name":"p"}],"NodeIdentities":[{"NodeName":"n","Datacenter":"dc1"}]}""");
        string token = await MakeAsync(first, "token", """{"Description":"t","Roles":[{"Name":"r"}],"ServiceIdentities":[{"ServiceName":"web"}]}""");
        await SameAsync(first, second);
        // Swap two policy names, which causes a name conflict during replication.
        string other = await MakeAsync(first, "policy", """{"Name":"q"}""");
        await SameAsync(first, second);
        (await first.Put($"/v1/acl/policy/{other}?token={Master}", """{"Name":"between"}""")).Expect(200);
        (await first.Put($"/v1/acl/policy/{policy}?token={Master}", """{"Name":"q"}""")).Expect(200);
        (await first.Put($"/v1/acl/policy/{other}?token={Master}", """{"Name":"p"}""")).Expect(200);
        (await first.Delete($"/v1/acl/token/{token}?token={Master}")).Expect(200);
        (await first.Delete($"/v1/acl/role/{role}?token={Master}")).Expect(200);
        if (!ourPrimary) await SameAsync(first, second);
        // A write in the secondary datacenter is forwarded to the primary and replicated back.
        await MakeAsync(second, "policy", """{"Name":"from-afar"}""");
        if (!ourPrimary) await SameAsync(first, second);
        JsonElement status = (await second.Get("/v1/acl/replication")).Expect(200).Json;
        Assert.Equal(
            (true, true, primary, "tokens"),
            (status.GetProperty("Enabled").GetBoolean(), status.GetProperty("Running").GetBoolean(),
             status.GetProperty("SourceDatacenter").GetString(), status.GetProperty("ReplicationType").GetString()));
        Assert.False((await first.Get("/v1/acl/replication")).Expect(200).Json.GetProperty("Enabled").GetBoolean());
    }

    /// <summary>Consul agents stay in legacy ACL mode until every server in the datacenter advertises the new ACL system.</summary>
    [PeerTheory(ConsulAgent.Name)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_agent_stays_in_legacy_ACL_mode(bool oursLeads)
    {
        const string Rules = $"acl{{enabled=true default_policy=\"deny\" tokens{{master=\"{Master}\" agent=\"{Master}\"}}}}";
        using ConsulAgent theirs = await ConsulAgent.StartAsync("theirs", oursLeads ? ["-server", "-hcl=" + Rules] : ["-server", "-bootstrap", "-hcl=" + Rules]);
        using Agent ours = Agent.Launch(new AgentOptions
        {
            NodeName = "ours",
            Server = oursLeads,
            Config = $$$"""{{{{Times}}},"retry_join":["{{{theirs.LanAddress}}}"],"retry_interval":"1s","acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"{{{Master}}}","agent":"{{{Master}}}"} } }""",
            Flags = oursLeads ? [AgentOptions.LevelZeroFlag] : ["-server", "-node=ours", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={Path.Combine(Leftovers.NewFolder("ours"), "data")}"],
        });
        using ConsulAgent client = await ConsulAgent.StartAsync("client", "-hcl=" + Rules, $"-retry-join={ours.LanAddress}", "-retry-interval=1s");
        await ours.WaitForLeader();
        foreach (Api api in new[] { ours.Api, theirs.Api, client.Api })
            await Until.True(async () => await TagsAsync(api) == "client=1 ours=1 theirs=1", "everybody uses the present system");
    }

    private static async Task<string> TagsAsync(Api api)
    {
        AgentResponse members = await api.Get($"/v1/agent/members?token={Master}");
        if (members.Status != 200) return "";
        return string.Join(' ', members.Json.EnumerateArray()
            .Select(static member => $"{member.GetProperty("Name")}={member.GetProperty("Tags").GetProperty("acls")}").Order());
    }

    /// <summary>Creates an ACL object and returns its ID.</summary>
    private static async Task<string> MakeAsync(Api api, string kind, string body)
    {
        string id = "";
        await Until.True(
            async () =>
            {
                AgentResponse response = await api.Put($"/v1/acl/{kind}?token={Master}", body);
                if (response.Status != 200) return false;
                id = response.Json.GetProperty(kind == "token" ? "AccessorID" : "ID").GetString()!;
                return true;
            },
            $"a {kind} can be made");
        return id;
    }

    private static async Task SameAsync(Api first, Api second)
    {
        foreach (string path in s_copied)
            await Until.True(async () => await ContentAsync(first, path) is { Length: > 0 } content && content == await ContentAsync(second, path), $"{path} is the same");
    }

    /// <summary>Returns a list's content without Raft indexes, which differ per datacenter, and without local tokens.</summary>
    private static async Task<string> ContentAsync(Api api, string path)
    {
        AgentResponse response = await api.Get($"{path}?token={Master}");
        if (response.Status != 200) return "";
        // The prefix distinguishes an empty list from a failed request.
        return "listed\n" + string.Join('\n', response.Json.EnumerateArray().Where(static item => !item.TryGetProperty("Local", out JsonElement local) || !local.GetBoolean())
            .Select(static item => string.Join(' ', item.EnumerateObject().Where(static field => !field.Name.EndsWith("Index", StringComparison.Ordinal))
                .Select(static field => field.ToString()))).Order(StringComparer.Ordinal));
    }
}
