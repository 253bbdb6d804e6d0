using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Servers that deny by default. A request without a token gets the management token.</summary>
internal static class AclCluster
{
    public const string Management = "11111111-1111-1111-1111-111111111111";

    public const string Flag =
        $$"""-hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Management}}" default = "{{Management}}" } }""";

    public static Task<ClusterAgent[]> StartAsync(VirtualCluster cluster, int count) =>
        cluster.StartServersAsync(count, Flag, "-hcl=connect { enabled = true } performance { raft_multiplier = 1 }");

    public static async Task<(string Accessor, string Secret)> CreateTokenAsync(ClusterAgent agent, string rules)
    {
        string name = Guid.NewGuid().ToString("N");
        (await agent.Api.Put("/v1/acl/policy", JsonSerializer.Serialize(new { Name = name, Rules = rules }))).Expect(200);
        JsonElement token = (await agent.Api.Put("/v1/acl/token", $$"""{"Policies":[{"Name":"{{name}}"}]}""")).Expect(200).Json;
        return (token.GetProperty("AccessorID").GetString()!, token.GetProperty("SecretID").GetString()!);
    }
}
