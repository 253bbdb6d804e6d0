using System.Text.Json.Nodes;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>Assertions about a stream that hold in both roles.</summary>
internal static class StreamChecks
{
    /// <summary>
    /// Waits long enough for the agents to finish whatever needs no backoff. Virtual time stands still while they are busy.
    /// </summary>
    public static Task SettleAsync(this VirtualCluster cluster) => cluster.Delay(TimeSpan.FromSeconds(1));

    public static void AssertAcknowledged(this ScriptedStream stream, params PushedResource[] pushed)
    {
        foreach (PushedResource each in pushed)
            JsonAssert.Equal(new { ResponseNonce = each.Nonce, ResourceURL = each.Url }, stream.FindReply(each), "reply");
    }

    public static void AssertEnded(this ScriptedStream stream, int code, string text)
    {
        Assert.StartsWith($"{code}: ", stream.Status, StringComparison.Ordinal);
        Assert.Contains(text, stream.Status, StringComparison.Ordinal);
    }

    /// <summary>Asserts that nonces count from 1, and that each Response is an upsert of the type that it names.</summary>
    public static void AssertWellFormed(this ScriptedStream stream) =>
        Assert.All(stream.Responses, static (response, i) => JsonAssert.Includes(
            new { Nonce = $"{i + 1:x8}", Operation = 1, Resource = new { TypeURL = response["ResourceURL"] } }, response));

    /// <param name="peerId">The ID that a dialer must send; null for an acceptor.</param>
    public static void AssertSubscriptions(this ScriptedStream stream, string? peerId, params string[] urls) => JsonAssert.Equal(
        urls.Order(StringComparer.Ordinal).Select(url => new { PeerID = peerId, ResourceURL = url }),
        stream.Subscriptions.OrderBy(static request => (string?)request["ResourceURL"], StringComparer.Ordinal));

    /// <summary>Asserts that the agent has sent its list of services, even an empty one, and its current roots.</summary>
    public static async Task AssertInitialStateAsync(this ScriptedStream stream, PeeredServer server)
    {
        Assert.Contains((PeerWire.ServiceList, "exported-service-list"), stream.Resources.Keys);
        JsonNode bundle = stream.Resources[(PeerWire.Bundle, "roots")].DeepClone();
        bundle["RootPEMs"] = new JsonArray([.. bundle["RootPEMs"]!.AsArray().Select(static pem => $"{pem}").Order(StringComparer.Ordinal)]);
        JsonAssert.Equal(new { TrustDomain = await server.ReadTrustDomainAsync(), RootPEMs = await server.ReadRootsAsync() }, bundle);
    }
}
