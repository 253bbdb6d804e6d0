using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Tests.Server.Login;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl;

public sealed class TemplatedPolicyTests : IAsyncLifetime
{
    private const string Web = "{'TemplateName':'builtin/service','TemplateVariables':{'Name':'web'}}";
    private const string Accessor = AclFixture.Accessor;

    private VersionedAclServer _acl = null!;

    public async ValueTask InitializeAsync() => _acl = await VersionedAclServer.StartAsync();

    public ValueTask DisposeAsync() => _acl.DisposeAsync();

    [Theory]
    [InlineData("service", "service:write:a service:write:a-sidecar-proxy service:read:b node:read:b", "service:write:b node:write:a")]
    [InlineData("node", "node:write:a service:read:b", "node:read:b service:write:a")]
    [InlineData("dns", "node:read:b service:read:b query:read:b", "service:write:a key:read:b")]
    [InlineData("nomad-server", "acl:write agent:read:b node:read:b service:write:b", "key:read:b operator:read")]
    [InlineData("nomad-client", "agent:read:b node:read:b key:read:b service:write:b", "acl:read key:write:b")]
    [InlineData("api-gateway", "mesh:read node:read:b service:read:b service:write:a", "mesh:write operator:read service:write:b")]
    public async Task A_template_grants_its_rules_through_tokens_and_roles(string template, string allowed, string denied)
    {
        string field = $"'TemplatedPolicies':[{{'TemplateName':'builtin/{template}','TemplateVariables':{{'Name':'a'}}}}]";
        await _acl.CallAsync("PUT", "acl/role", $"{{'Name':'r',{field}}}");
        foreach (string secret in new[] { await _acl.CreateTokenAsync($"{{{field}}}"), await _acl.CreateTokenAsync("{'Roles':[{'Name':'r'}]}") })
        {
            foreach (string permission in allowed.Split(' ')) Assert.True(await _acl.AllowsAsync(secret, permission), permission);
            foreach (string permission in denied.Split(' ')) Assert.False(await _acl.AllowsAsync(secret, permission), permission);
        }
    }

    [Fact]
    public async Task Equal_items_are_merged_and_apply_only_in_their_datacenters()
    {
        JsonElement token = await _acl.CallAsync("PUT", "acl/token", """
            {'TemplatedPolicies':[{'TemplateName':'builtin/dns','Datacenters':['dc2']},
            {'TemplateName':'builtin/dns','TemplateVariables':{'Name':''},'Datacenters':['dc3']}]}
            """);
        Assert.Equal(
            """[{"TemplateID":"00000000-0000-0000-0000-000000000005","TemplateName":"builtin/dns","Datacenters":["dc2","dc3"]}]""",
            token.GetProperty("TemplatedPolicies").GetRawText());
        Assert.False(await _acl.AllowsAsync(token.GetProperty("SecretID").GetString()!, "node:read:a"));
    }

    [Theory]
    [InlineData("{'TemplateName':'builtin/workload-identity'}", "unknown TemplateName")]
    [InlineData("{'TemplateName':'builtin/node'}", "requires the variable Name")]
    [InlineData("{'TemplateName':'builtin/node','TemplateVariables':{'Name':'a\\' {} acl = \\'write'}}", "may contain only")]
    [InlineData("{'TemplateName':'builtin/dns','Datacenter':'dc2'}", "unknown field")]
    public async Task An_invalid_item_is_a_400(string item, string error)
    {
        foreach (Reply reply in new[]
        {
            await _acl.SendAsync("PUT", "acl/token", $"{{'TemplatedPolicies':[{item}]}}"),
            await _acl.SendAsync("PUT", "acl/role", $"{{'Name':'r','TemplatedPolicies':[{item}]}}"),
        })
        {
            Assert.Equal(400, reply.Status);
            Assert.Contains(error, reply.Body, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_older_server_blocks_only_new_content()
    {
        _acl.Server.FindLevelTags = static _ => null;
        Reply reply = await _acl.SendAsync("PUT", "acl/token", $"{{'TemplatedPolicies':[{Web}]}}");
        Assert.Equal(400, reply.Status);
        Assert.Contains("templated policies need newer servers", reply.Body, StringComparison.Ordinal);
        Assert.Equal(400, (await _acl.SendAsync("PUT", "acl/policy", """{'Name':'p','Rules':'peering = \'read\''}""")).Status);
        await _acl.CallAsync("PUT", "acl/policy", """{'Name':'team/p','Rules':'mesh = \'write\''}""");
        await _acl.CreateTokenAsync("{'Policies':[{'Name':'builtin/global-read-only'}],'TemplatedPolicies':[]}");
        Assert.Equal(0, _acl.Server.Store.Current.Level);
    }

    [Fact]
    public void Restored_items_cannot_add_rules()
    {
        Assert.Null(TemplatedRules.Expand(AclTemplatedPolicy.Create("builtin/later", "a")));
        AccessRules rules = TemplatedRules.Expand(AclTemplatedPolicy.Create(AclTemplate.Node, "a\" { policy = \"read\" } acl = \"write\" node \"b"))!;
        Assert.False(Authorizer.Create([rules], Authorizer.DenyAll).MayRead(AccessResource.Acl));
    }

    [Fact]
    public void Only_records_with_new_content_need_level_1_and_change_their_hash()
    {
        var empty = new AclToken { TemplatedPolicies = [] };
        AclToken templated = empty with { TemplatedPolicies = [AclTemplatedPolicy.Create("builtin/dns", "")] };
        Assert.Equal(AclHash.Compute(new AclToken()), AclHash.Compute(empty));
        Assert.NotEqual(AclHash.Compute(empty), AclHash.Compute(templated));
        Assert.Equal(0, GetLevel(output => CommandCodec.Encode(new AclTokenSetRequest { Tokens = [empty] }, output)));
        Assert.Equal(1, GetLevel(output => CommandCodec.Encode(new AclTokenSetRequest { Tokens = [templated] }, output)));
        var role = new AclRole { TemplatedPolicies = templated.TemplatedPolicies };
        Assert.Equal(1, GetLevel(output => CommandCodec.Encode(new AclRoleSetRequest([role], false), output)));
        foreach ((string type, int level) in new[] { ("role", 0), ("policy", 1), ("templated-policy", 1) })
            Assert.Equal(level, GetLevel(output => CommandCodec.Encode(new AclBindingRuleSetRequest([new() { BindType = type }]), output)));
        Assert.Equal(1, GetLevel(output => CommandCodec.Encode(new AclPolicySetRequest([new() { Rules = "mesh = \"deny\"" }]), output)));
    }

    [Fact]
    public async Task Tokens_are_cloned_listed_by_service_and_expanded()
    {
        await _acl.CallAsync("PUT", "acl/role", "{'Name':'r','Policies':[{'Name':'global-management'}],'ServiceIdentities':[{'ServiceName':'db'}]}");
        await _acl.CallAsync("PUT", "acl/token", $"{{'AccessorID':'{Accessor}','Roles':[{{'Name':'r'}}],'TemplatedPolicies':[{Web}]}}");
        await _acl.CallAsync("PUT", $"acl/token/{Accessor}/clone", "{}");
        Assert.Equal(2, (await _acl.CallAsync("GET", "acl/tokens?servicename=web")).GetArrayLength());
        Assert.False((await _acl.CallAsync("GET", $"acl/token/{Accessor}")).TryGetProperty("ExpandedRoles", out _));

        string reader = await _acl.CreateTokenAsync("{'Policies':[{'Name':'builtin/global-read-only'}]}");
        JsonElement expanded = await _acl.CallAsync("GET", $"acl/token/{Accessor}?expanded=true", token: reader);
        Assert.Equal("<hidden>", expanded.GetProperty("SecretID").GetString());
        Assert.Equal("n1", expanded.GetProperty("ResolvedByAgent").GetString());
        Assert.Equal(3, expanded.GetProperty("ExpandedPolicies").GetArrayLength());
        Assert.Equal("r", expanded.GetProperty("ExpandedRoles")[0].GetProperty("Name").GetString());
        string text = await _acl.OutputAsync("token", "read", "-id", Accessor, "-expanded");
        Assert.Contains("service \"db-sidecar-proxy\" {", text, StringComparison.Ordinal);
        Assert.Contains("Default Policy:   deny", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Templates_are_listed_read_and_previewed()
    {
        Assert.Equal(string.Concat(AclTemplate.All.Select(static each => each.Name + "\n")), await _acl.OutputAsync("templated-policy", "list"));
        Assert.Contains("Name: String", await _acl.OutputAsync("templated-policy", "read", "-name=builtin/node"), StringComparison.Ordinal);
        Assert.Contains("\"Schema\": \"\"", await _acl.OutputAsync("templated-policy", "read", "-name=builtin/dns", "-format=json"), StringComparison.Ordinal);
        string preview = await _acl.OutputAsync("templated-policy", "preview", "-name=builtin/service", "-var=name:web");
        Assert.StartsWith("ID:           0a73657276696365202277656222207", preview, StringComparison.Ordinal);
        Assert.Contains("service \"web-sidecar-proxy\" {", preview, StringComparison.Ordinal);
        await _acl.CallAsync("POST", "acl/templated-policy/preview/builtin/dns");
        await _acl.CallAsync("POST", "acl/templated-policy/preview/builtin/dns", "null");
        Assert.Equal(400, (await _acl.SendAsync("POST", "acl/templated-policy/preview/builtin/node")).Status);
        Assert.Equal(404, (await _acl.SendAsync("GET", "acl/templated-policy/name/builtin/later")).Status);
        Assert.Equal(403, (await _acl.SendAsync("GET", "acl/templated-policies", token: "")).Status);
    }

    [Theory]
    [InlineData("""TemplatedPolicy "builtin/node" { Name = "a" } TemplatedPolicy "builtin/dns" {}""")]
    [InlineData("""{"TemplatedPolicy": {"builtin/node": [{"Name": "a"}], "builtin/dns": [{}]}}""")]
    public async Task Commands_create_append_and_replace(string file)
    {
        string path = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(path, file);
            Cli.CliRun run = await _acl.RunAsync("token", "create", "-accessor", Accessor, "-templated-policy-file", path, "-service-identity=db");
            Assert.Equal((0, $"Warning: {StateFeature.DescribeRaise(1)}\n"), (run.Exit, run.Error));
        }
        finally
        {
            File.Delete(path);
        }

        Assert.Equal("a  web", await UpdateAsync("-append-templated-policy=builtin/service", "-var=name:web"));
        Assert.Equal("a  web", await UpdateAsync("-description=d"));
        Assert.Contains("templated policy builtin/node a", await _acl.OutputAsync("explain", "-id", Accessor, "node:write", "a"), StringComparison.Ordinal);
        Assert.Equal("b", await UpdateAsync("-replace-templated-policy=builtin/node", "-var=Name:b"));
        Assert.Equal("", await UpdateAsync("-replace-templated-policy="));
        Assert.Equal(1, (await _acl.RunAsync("role", "create", "-name=r", "-templated-policy=builtin/dns", "-templated-policy-file=f")).Exit);
        Assert.Contains("builtin/dns", await _acl.OutputAsync("role", "create", "-name=r", "-templated-policy=builtin/dns"), StringComparison.Ordinal);

        async Task<string> UpdateAsync(params string[] flags)
        {
            await _acl.OutputAsync(["token", "update", "-id", Accessor, .. flags]);
            AclToken token = _acl.Server.Store.Current.AclTokenByAccessor(Accessor, null).Value!;
            Assert.Single(token.ServiceIdentities!);
            return string.Join(' ', (token.TemplatedPolicies ?? []).Select(static policy => policy.Variable));
        }
    }

    [Fact]
    public async Task Binding_rules_grant_policies_and_templated_policies()
    {
        await using Provider provider = await Provider.StartAsync();
        string key = JsonEncodedText.Encode(provider.PublicKey).ToString();
        await _acl.CallAsync("PUT", "acl/auth-method", $"{{'Name':'m','Type':'jwt','Config':{{'JWTValidationPubKeys':['{key}'],'ClaimMappings':{{'sub':'job'}}}}}}");
        await _acl.CallAsync("PUT", "acl/binding-rule", "{'AuthMethod':'m','BindType':'policy','BindName':'team/${value.job}','BindVars':{}}");
        Assert.Equal(403, (await LoginAsync("web")).Status);
        await _acl.CallAsync("PUT", "acl/policy", """{'Name':'team/web','Rules':'keyring = \'read\''}""");
        Assert.True(await _acl.AllowsAsync((await LoginAsync("web")).Json.GetProperty("SecretID").GetString()!, "keyring:read"));

        string[] create = ["binding-rule", "create", "-method=m", "-bind-type=templated-policy", "-bind-name=builtin/service"];
        Assert.Contains("requires the variable Name", (await _acl.RunAsync(create)).Error, StringComparison.Ordinal);
        await _acl.OutputAsync([.. create, "-bind-vars=name=${value.job}"]);
        Assert.True(await _acl.AllowsAsync((await LoginAsync("db")).Json.GetProperty("SecretID").GetString()!, "service:write:db"));
        Assert.Contains("may contain only", (await LoginAsync("db-")).Body, StringComparison.Ordinal);
        Reply misplaced = await _acl.SendAsync("PUT", "acl/binding-rule", "{'AuthMethod':'m','BindType':'role','BindName':'r','BindVars':{'Name':'a'}}");
        Assert.Contains("BindVars requires", misplaced.Body, StringComparison.Ordinal);

        Task<Reply> LoginAsync(string job)
        {
            long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
            string jwt = provider.Sign($$"""{"sub":"{{job}}","nbf":{{now - 60}},"exp":{{now + 600}}}""");
            return _acl.SendAsync("POST", "acl/login", $"{{'AuthMethod':'m','BearerToken':'{jwt}'}}", token: "");
        }
    }

    private static int GetLevel(Action<LevelBuffer> encode)
    {
        var output = new LevelBuffer();
        encode(output);
        return output.Required.Level;
    }
}
