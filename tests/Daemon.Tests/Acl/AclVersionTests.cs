using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>The ACL behaviors that depend on <c>api_version</c>, and the built-in read-only policy.</summary>
public sealed class AclVersionTests
{
    private const string Missing = "aaaaaaaa-0000-4000-8000-00000000dead";
    private const string ReadOnly = "acl/policy/" + AclPolicy.GlobalReadOnlyId;

    [Theory]
    [InlineData("token", 403, "ACL not found")]
    [InlineData("policy", 403, "ACL not found")]
    [InlineData("role", 404, "")]
    [InlineData("binding rule", 404, "")]
    [InlineData("auth method", 404, "")]
    public async Task A_missing_object_is_named_only_in_1_21(string kind, int oldStatus, string oldBody)
    {
        string path = $"acl/{kind.Replace(' ', '-')}/{Missing}";
        await using VersionedAclServer old = await VersionedAclServer.StartAsync();
        Assert.Equal((oldStatus, oldBody), Summarize(await old.SendAsync("GET", path)));
        Assert.Equal((200, "true"), Summarize(await old.SendAsync("DELETE", path)));
        await using VersionedAclServer current = await VersionedAclServer.StartAsync("1.21");
        Assert.Equal(
            kind == "token" ? (403, "token does not exist: ACL not found") : (404, $"Requested {kind} does not exist: ACL not found"),
            Summarize(await current.SendAsync("GET", path)));
        Assert.Equal((404, $"Cannot find {kind} to delete"), Summarize(await current.SendAsync("DELETE", path)));
        Assert.Equal((403, "ACL not found"), Summarize(await current.SendAsync("DELETE", path, token: Missing)));
        Assert.Equal((403, "ACL not found"), Summarize(await current.SendAsync("GET", "acl/token/self", token: Missing)));
    }

    [Theory]
    [InlineData("1.10", "Master Token")]
    [InlineData("1.21", "Initial Management Token")]
    public async Task The_description_of_the_initial_token_follows_the_version(string version, string description)
    {
        await using VersionedAclServer acl = await VersionedAclServer.StartAsync(version);
        Assert.Equal(description, (await acl.CallAsync("GET", "acl/token/self")).GetProperty("Description").GetString());
    }

    [Theory]
    [InlineData("1.10", """{"Name":"web"}""", """{"Name":"web"}""")]
    [InlineData("1.21", """{"name":"web"}""", """{"Name":"web","name":"web"}""")]
    public async Task Template_variables_are_lowercase_only_in_1_21(string version, string written, string read)
    {
        const string Policies = "'TemplatedPolicies':[{'TemplateName':'builtin/service','TemplateVariables':{'name':'web'}}]";
        await using VersionedAclServer acl = await VersionedAclServer.StartAsync(version);
        string token = "acl/token/" + AclFixture.Accessor;
        Reply[] writes =
        [
            await acl.SendAsync("PUT", "acl/token", $"{{'AccessorID':'{AclFixture.Accessor}',{Policies}}}"),
            await acl.SendAsync("PUT", token + "/clone", "{}"), await acl.SendAsync("PUT", "acl/role", $"{{'Name':'r',{Policies}}}"),
        ];
        Assert.All(writes, reply => Assert.Contains($"Variables\":{written}", reply.Body, StringComparison.Ordinal));
        foreach (string path in (string[])[token, token + "?expanded=true", "acl/tokens", "acl/role/name/r", "acl/roles"])
            Assert.Contains($"Variables\":{read}", (await acl.SendAsync("GET", path)).Body, StringComparison.Ordinal);

        Reply rewritten = await acl.Server.SendAsync(
            HttpMethod.Put, "/v1/" + token, System.Text.Encoding.UTF8.GetBytes((await acl.SendAsync("GET", token)).Body),
            ("X-Consul-Token", AclFixture.Master));
        Assert.Contains($"Variables\":{written}", rewritten.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.10", "Permission denied", AccessErrors.NotFound)]
    [InlineData(
        "1.21",
        "Permission denied: anonymous token lacks permission 'acl:read'. "
            + "The anonymous token is used implicitly when a request does not specify a token.",
        AccessErrors.NotBootstrapped)]
    public async Task Denials_are_explained_in_the_body_only_in_1_21(string version, string anonymous, string unknown)
    {
        await using VersionedAclServer acl = await VersionedAclServer.StartAsync(version, isBootstrapped: false);
        Assert.Equal((403, anonymous), Summarize(await acl.SendAsync("GET", "acl/tokens", token: "")));
        Assert.Equal((403, unknown), Summarize(await acl.SendAsync("GET", "acl/tokens", token: Missing)));
        await acl.CallAsync("PUT", "acl/bootstrap", token: "");
        Assert.Equal((403, AccessErrors.NotFound), Summarize(await acl.SendAsync("GET", "acl/tokens", token: Missing)));
    }

    [Theory]
    [InlineData("1.10", "Missing service:write on web")]
    [InlineData("1.21", $"token with AccessorID '{AclFixture.Accessor}' lacks permission 'service:write' on \"web\"")]
    public async Task The_agent_explains_a_denied_registration(string version, string explanation)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync(version: ApiVersion.Find(version));
        string secret = await agent.SecretAsync("", static token => token with { AccessorId = AclFixture.Accessor });
        Reply reply = await agent.SendAsync("PUT", "/v1/agent/service/register", """{"Name":"web"}""", secret);
        Assert.Equal((403, "Permission denied: " + explanation), Summarize(reply));
    }

    [Theory]
    [InlineData("1.10", "")]
    [InlineData("1.21", $": token with AccessorID '{AclFixture.Accessor}' lacks permission 'service:read' on \"web\"")]
    public async Task The_agent_explains_a_denied_read_of_a_service(string version, string explanation)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync(version: ApiVersion.Find(version));
        await agent.ManageAsync("PUT", "/v1/agent/service/register", """{"Name":"web"}""");
        string secret = await agent.SecretAsync("", static token => token with { AccessorId = AclFixture.Accessor });
        foreach (string path in new[] { "service/web", "health/service/id/web", "health/service/name/web" })
            Assert.Equal((403, "Permission denied" + explanation), Summarize(await agent.SendAsync("GET", "/v1/agent/" + path, null, secret)));
    }

    [Theory]
    [InlineData("1.10", "")]
    [InlineData("1.21", $": token with AccessorID '{AclFixture.Accessor}' lacks permission 'key:write' on \"k\"")]
    public async Task A_denied_operation_of_a_transaction_is_explained_only_in_1_21(string version, string explanation)
    {
        await using VersionedAclServer acl = await VersionedAclServer.StartAsync(version);
        string secret = await acl.CreateTokenAsync($"{{'AccessorID':'{AclFixture.Accessor}'}}");
        Reply reply = await acl.SendAsync("PUT", "txn", "[{'KV':{'Verb':'set','Key':'k'}}]", secret);
        Assert.Equal((409, "Permission denied" + explanation), (reply.Status, reply.Json.GetProperty("Errors")[0].GetProperty("What").GetString()));
    }

    [Theory]
    [InlineData("1.10", 200)]
    [InlineData("1.21", 500)]
    public async Task The_service_filter_excludes_other_filters_only_in_1_21(string version, int status)
    {
        await using VersionedAclServer acl = await VersionedAclServer.StartAsync(version);
        Assert.Equal(status, (await acl.SendAsync("GET", "acl/tokens?servicename=web&authmethod=m")).Status);
    }

    [Theory]
    [InlineData("1.10")]
    [InlineData("1.21")]
    public async Task Mesh_read_restricts_the_operator_rule_but_not_a_management_token(string version)
    {
        await using VersionedAclServer acl = await VersionedAclServer.StartAsync(version);
        Reply written = await acl.SendAsync("PUT", "acl/policy", """{'Name':'p','Rules':'operator = \'write\' mesh = \'read\''}""");
        Assert.Equal((200, false), (written.Status, written.Header(RulesReview.Header) is { Length: > 0 }));
        string secret = await acl.CreateTokenAsync("{'Policies':[{'Name':'p'}]}");
        Assert.Equal(403, (await acl.SendAsync("PUT", "config", "{'Kind':'mesh'}", secret)).Status);
        Assert.True(await acl.AllowsAsync(secret, "peering:write"));
        Assert.True(await acl.AllowsAsync(await acl.CreateTokenAsync("{'Policies':[{'Name':'p'},{'Name':'global-management'}]}"), "mesh:write"));
    }

    [Theory]
    [InlineData("1.10", 403)]
    [InlineData("1.21", 200)]
    public async Task The_read_only_policy_allows_reads_and_cannot_be_changed(string version, int statusBeforeUse)
    {
        await using VersionedAclServer acl = await VersionedAclServer.StartAsync(version);
        Assert.Equal(statusBeforeUse, (await acl.SendAsync("GET", ReadOnly)).Status);
        string secret = await acl.CreateTokenAsync("{'Policies':[{'Name':'builtin/global-read-only'}]}");
        foreach (string resource in new[] { "acl", "key", "mesh", "node", "operator", "peering", "service" })
            Assert.Equal((true, false), (await acl.AllowsAsync(secret, resource + ":read:a"), await acl.AllowsAsync(secret, resource + ":write:a")));
        string stored = (await acl.SendAsync("GET", "acl/policy/name/builtin/global-read-only")).Body;
        await acl.CallAsync("PUT", ReadOnly, stored);
        Assert.Contains("Changing the Rules", (await acl.SendAsync("PUT", ReadOnly, "{'Name':'x'}")).Body, StringComparison.Ordinal);
        Assert.Contains("not permitted", (await acl.SendAsync("DELETE", ReadOnly)).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("team/app", 200)]
    [InlineData("/app", 500)]
    [InlineData("a/b/c", 500)]
    [InlineData("Builtin/app", 500)]
    [InlineData("builtin/global-read-only", 500)]
    public async Task A_policy_name_may_contain_one_slash(string name, int status)
    {
        await using VersionedAclServer acl = await VersionedAclServer.StartAsync();
        Assert.Equal(status, (await acl.SendAsync("PUT", "acl/policy", $"{{'Name':'{name}'}}")).Status);
    }

    private static (int Status, string Body) Summarize(Reply reply) => (reply.Status, reply.Body);
}
