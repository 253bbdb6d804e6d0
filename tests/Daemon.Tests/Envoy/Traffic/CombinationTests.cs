using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Tests.Xds;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Envoy.Traffic;

/// <summary>Follows requests through the generated resources of every hop, for random combinations of features.</summary>
public sealed class CombinationTests
{
    private static readonly (string Sent, string Normalized)[] s_paths =
        [("/public/a", "/public/a"), ("/admin", "/admin"), ("/public/../admin", "/admin")];

    [Fact]
    public void Request_arrives_exactly_if_the_intentions_allow_it() => Gen.Int.Holds(
        static seed =>
        {
            var features = Combination.Create(new Random(seed));
            using var mesh = new ModelMesh(features);
            AssertRequests(mesh, features, retained: features, $"{features}");
        },
        rounds: 200);

    /// <summary>The proxies reconnect, move, reject access logs, key files and whole listeners, and wait for a CA that cannot sign.</summary>
    [Fact]
    public void Deny_always_applies_and_a_change_that_removes_no_access_fails_no_allowed_request() => Gen.Int.Holds(
        static seed =>
        {
            var random = new Random(seed);
            var features = Combination.Create(random);
            using var mesh = new ModelMesh(features);
            Combination? retained = features;
            string history = $"{features}";
            for (int step = 0; step < 6; step++)
            {
                Combination next = features.Change(random).Change(random);

                // A documented limit: right after a switch to dynamic updates, a deny waits for the CA.
                if (next.LacksCertificates && !features.IsDynamic) next = next with { IsDynamic = false };
                bool reconnects = (next.LacksCertificates && !features.LacksCertificates) || next.IsDynamic != features.IsDynamic || random.Next(3) == 0;
                mesh.Change(next, reconnects);
                retained = !next.IsStuck ? next : next.Includes(features) ? retained : null;
                (features, history) = (next, $"{history}\n{next}, reconnects {reconnects}");
                AssertRequests(mesh, features, retained, history);
            }
        },
        rounds: 150);

    /// <param name="retained">The last combination that the proxies could apply; null if access may have been removed since.</param>
    private static void AssertRequests(ModelMesh mesh, Combination features, Combination? retained, string history)
    {
        foreach ((string sent, string normalized) in features.IsHttp ? s_paths : [("", "")])
        {
            foreach (bool hasToken in features.RequiresJwt ? [false, true] : new[] { false })
            {
                bool isPublic = normalized == "/public/a", isAllowed = features.Allows(isPublic, hasToken);
                int port = FindPort(features, features.NormalizesBeforeRouting ? normalized : sent);
                string expected = isAllowed ? ModelEnvoy.Arrival(port, features.Normalizes ? normalized : sent) : ModelEnvoy.Denied;
                string actual = mesh.Send(CreateRequest(sent, hasToken));

                // A terminating gateway that is stuck normalizes for its earlier intentions.
                if (features is { IsStuck: true, IsTerminated: true, IsHttp: true })
                    (expected, actual) = (expected.Replace(sent, normalized), actual.Replace(sent, normalized));

                // While a proxy is stuck, a new allow may wait, and a deny may close a listener.
                bool mayFail = retained?.Allows(isPublic, hasToken) != isAllowed;
                if (actual != expected && (!mayFail || actual.StartsWith("arrived", StringComparison.Ordinal)))
                    Assert.Fail($"path {sent}, token {hasToken}: expected {expected}, but {actual}\n{history}");
            }
        }
    }

    private static int FindPort(Combination features, string path) => features.Resolver switch
    {
        "subset" => ModelMesh.SubsetPort,
        "redirect" or "failover" => ModelMesh.Db2Port,
        "router" when path.StartsWith("/public/", StringComparison.Ordinal) => ModelMesh.Db2Port,
        _ => ModelMesh.DbPort,
    };

    private static RbacModel CreateRequest(string path, bool hasToken) =>
        new(Principal: "", path, new Dictionary<string, string> { [ModelEnvoy.ForwardedHeader] = ModelMesh.ForgedHeader })
        {
            Tokens = hasToken ? new() { ["sso"] = new JsonObject { ["iss"] = "sso" } } : new Dictionary<string, JsonObject>(),
        };
}
