using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Tests.Xds;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Envoy.Traffic;

/// <summary>Follows requests through the generated resources of every hop, for random combinations of features.</summary>
public sealed class CombinationTests
{
    private static readonly (string Sent, string Received)[] s_paths =
        [("/public/a", "/public/a"), ("/admin", "/admin"), ("/public/../admin", "/admin")];

    [Fact]
    public void Request_arrives_exactly_if_the_intentions_allow_it() => Gen.Int.Holds(
        static seed =>
        {
            var features = Combination.Create(new Random(seed));
            using var mesh = new ModelMesh(features);
            foreach ((string sent, string received) in features.IsHttp ? s_paths : [("", "")])
            {
                foreach (bool hasToken in features.RequiresJwt ? [false, true] : new[] { false })
                {
                    bool isPublic = received == "/public/a";
                    string expected = features.Allows(isPublic, hasToken)
                        ? ModelEnvoy.Arrival(FindPort(features, isPublic), received) : ModelEnvoy.Denied;
                    string actual = mesh.Send(CreateRequest(sent, hasToken));
                    Assert.True(expected == actual, $"{features}, path {sent}, token {hasToken}: expected {expected}, but {actual}");
                }
            }
        },
        rounds: 200);

    private static int FindPort(Combination features, bool isPublic) => features.Resolver switch
    {
        "subset" => ModelMesh.SubsetPort,
        "redirect" or "failover" => ModelMesh.Db2Port,
        "router" when isPublic => ModelMesh.Db2Port,
        _ => ModelMesh.DbPort,
    };

    private static RbacModel CreateRequest(string path, bool hasToken) =>
        new(Principal: "", path, new Dictionary<string, string> { [ModelEnvoy.ForwardedHeader] = ModelMesh.ForgedHeader })
        {
            Tokens = hasToken ? new() { ["sso"] = new JsonObject { ["iss"] = "sso" } } : new Dictionary<string, JsonObject>(),
        };
}
