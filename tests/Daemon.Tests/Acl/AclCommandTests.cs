using Consul.Fast.Daemon.Tests.Cli;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>Runs the ACL commands against a server and expects the same output as Consul's CLI.</summary>
public sealed class AclCommandTests(AclFixture acl) : IClassFixture<AclFixture>
{
    [Fact]
    public async Task Read_prints_every_part()
    {
        Assert.Equal(
            $"""
            AccessorID:       {AclFixture.Accessor}
            SecretID:         {AclFixture.Secret}
            Description:      tok
            Local:            false
            Create Time:      2026-12-18 15:00:00 +0000 UTC
            Expiration Time:  2026-12-18 16:00:00 +0000 UTC
            Policies:
               {AclFixture.PolicyId} - p1
            Roles:
               {AclFixture.RoleId} - r1
            Node Identities:
               n1 (Datacenter: dc1)


            """,
            await OutAsync("token", "read", "-id", AclFixture.Accessor[..20]));
        Assert.Equal(
            $"""
            ID:           {AclFixture.PolicyId}
            Name:         p1
            Description:  one
            Datacenters:  dc1, dc2
            Rules:
            key_prefix "app/" {"{"} policy = "read" {"}"}

            """,
            await OutAsync("policy", "read", "-name", "p1"));
        Assert.Equal(
            $"""
            r1:
               ID:           {AclFixture.RoleId}
               Description:  
               Policies:
                  {AclFixture.PolicyId} - p1
               Service Identities:
                  web (Datacenters: all)


            """,
            await OutAsync("role", "list"));
    }

    [Fact]
    public async Task Json_has_the_fields_in_the_order_of_the_client_library()
    {
        string json = await OutAsync("policy", "read", "-name=p1", "-format=json");
        Assert.StartsWith($"{{\n    \"ID\": \"{AclFixture.PolicyId}\",\n    \"Name\": \"p1\",\n    \"Description\": \"one\",\n    \"Rules\": ", json, StringComparison.Ordinal);
        Assert.StartsWith("{\n    \"CreateIndex\": ", await OutAsync("token", "read", "-self", "-format=json"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Negative_TTL_is_ignored_with_a_warning()
    {
        string id = $"{Guid.NewGuid()}";
        CliRun run = await RunAsync(["token", "create", "-accessor", id, "-policy-name=p1", "-expires-ttl=-1h"]);
        Assert.Equal((0, "Warning: a negative -expires-ttl is ignored, so the token will not expire.\n"), (run.Exit, run.Error));
        Assert.DoesNotContain("Expiration Time", run.Out, StringComparison.Ordinal);
        await OutAsync("token", "delete", "-id", id);
    }

    [Fact]
    public async Task Update_replaces_links_unless_they_are_merged_or_appended()
    {
        string created = await OutAsync("token", "create", "-policy-name", "p1", "-service-identity", "web:dc1");
        string id = created.Split('\n')[0][18..];
        string merged = await OutAsync("token", "update", "-id", id, "-merge-policies", "-merge-service-identities", "-service-identity", "web", "-service-identity", "db");
        Assert.Contains("- p1\nService Identities:\n   db (Datacenters: all)\n   web (Datacenters: all)\n", merged, StringComparison.Ordinal);
        string appended = await OutAsync("token", "update", "-accessor-id", id, "-append-policy-name", "global-management", "-append-role-name", "r1");
        Assert.Contains("- p1\n   00000000-0000-0000-0000-000000000001 - global-management\nRoles:\n", appended, StringComparison.Ordinal);
        Assert.DoesNotContain("Service Identities", appended, StringComparison.Ordinal);
        Assert.Contains("Policies", await OutAsync("token", "update", "-id", id, "-description", "x"), StringComparison.Ordinal);
        Assert.DoesNotContain("Policies", await OutAsync("token", "update", "-id", id, "-role-name", "r1"), StringComparison.Ordinal);
        Assert.Equal($"Token \"{id}\" deleted successfully\n", await OutAsync("token", "delete", "-id", id));
    }

    [Theory]
    [InlineData("Must specify the -id parameter", "token", "read")]
    [InlineData("Error determining token ID: No such token ID with prefix: zz", "token", "read", "-id", "zz")]
    [InlineData("Unknown format: yaml", "token", "list", "-format=yaml")]
    [InlineData("Role not found with name \"no\"", "role", "read", "-name", "no")]
    [InlineData("Malformed -node-identity argument: \"a\"", "role", "create", "-name", "x", "-node-identity", "a")]
    [InlineData("Error! Missing TOKEN argument", "set-agent-token", "default")]
    [InlineData("Error translating rules: Failed to parse rules: At 1:11: object expected closing RBRACE got: EOF", "translate-rules", "key \"a\" {")]
    [InlineData("Invalid access level for service resource: list", "explain", "service:list", "web")]
    [InlineData("Too many arguments: mesh rules do not take a name", "explain", "mesh:write", "x")]
    [InlineData("Missing NAME argument: key rules require a name", "explain", "key:read")]
    public async Task Usage_errors_are_reported(string error, params string[] arguments) =>
        Assert.Equal(new CliRun(1, "", error + "\n"), await RunAsync(arguments));

    [Fact]
    public async Task Explain_says_which_rule_decides_and_what_would_help()
    {
        Assert.Equal(
            $"""
            Token:       {AclFixture.Accessor} (tok)
            Question:    key:write on "app/x" in dc1
            Answer:      denied

            Decided by:
               key_prefix "app/" {"{"} policy = "read" {"}"}
                  in policy p1 ({AclFixture.PolicyId})

            To allow access, add this rule to any of the token's policies:
               key "app/x" {"{"} policy = "write" {"}"}

            """,
            await OutAsync("explain", "-datacenter=dc1", "-id", AclFixture.Accessor, "key:write", "app/x"));
        string byRole = await OutAsync("explain", "-datacenter=dc1", "-secret", AclFixture.Secret, "-format=json", "service:write", "web");
        Assert.Contains("\"Allow\": true", byRole, StringComparison.Ordinal);
        Assert.Contains("\"Source\": \"service identity web, by role r1\"", byRole, StringComparison.Ordinal);
    }

    private async Task<string> OutAsync(params string[] arguments)
    {
        CliRun run = await RunAsync(arguments);
        Assert.Equal((0, ""), (run.Exit, run.Error));
        return run.Out;
    }

    private Task<CliRun> RunAsync(string[] arguments) => CliRun.Create(["acl", .. arguments], new()
    {
        ["CONSUL_HTTP_ADDR"] = acl.Server.Http.Client.BaseAddress!.Authority,
        ["CONSUL_HTTP_TOKEN"] = AclFixture.Master,
    });
}
