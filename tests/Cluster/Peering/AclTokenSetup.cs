using System.Text.Json.Nodes;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>Creates ACL tokens from rules.</summary>
internal static class AclTokenSetup
{
    /// <summary>Returns the secret ID of a new token that has only these rules.</summary>
    public static async Task<string> CreateTokenAsync(this Api api, string rules)
    {
        string name = Guid.NewGuid().ToString("N");
        (await api.Put("/v1/acl/policy", new JsonObject { ["Name"] = name, ["Rules"] = rules }.ToJsonString())).Expect(200);
        AgentResponse token = (await api.Put("/v1/acl/token", $$"""{"Policies":[{"Name":"{{name}}"}]}""")).Expect(200);
        return token.Json.GetProperty("SecretID").GetString()!;
    }
}
