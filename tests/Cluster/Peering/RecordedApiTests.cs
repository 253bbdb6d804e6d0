using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>Replays the requests to the peering endpoints of the <see cref="RecordedClusters"/>, and compares the responses.</summary>
public sealed partial class RecordedApiTests
{
    /// <summary>The steps, by their note, whose response is another one here. Null skips a step.</summary>
    private static readonly Dictionary<string, (int Status, string Text)?> Differences = new()
    {
        ["second token: other Meta, an invalid address"] = (500, "no-port is not a valid peering server address"),
        ["a token of the same cluster"] = (500, "cannot create a peering within the same cluster"),
        ["nothing listens at the token's address"] = (503, "failed to exchange peering secret through address \"127.0.172.200:8503\""),
        ["1.17.3 adds this route"] = (200, "[]"),
        // The failed request before it has left no dialer behind.
        ["the name of a dialer"] = null,
        // These depend on the moment of a read, on a leader election, or on the terminated acceptor that Consul cannot reuse.
        ["right after the acceptor's leader changed"] = null,
        ["right after the acceptor deleted"] = null,
        ["a new token on a TERMINATED acceptor"] = null,
        ["the acceptor was TERMINATED"] = (200, "{}"),
        ["five seconds later"] = (200, "\"State\":\"ACTIVE\""),
    };

    [Fact]
    public Task Life_of_a_peering_is_as_recorded() => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer east = await PeeredServer.StartAsync(cluster, "east"), west = await PeeredServer.StartAsync(cluster, "west");
        PeeredServer off = await PeeredServer.StartAsync(cluster, "off", "-hcl=peering { enabled = false }");
        Dictionary<string, string> tokens = [];
        string newest = "";
        foreach (Step step in Step.Read("http-peering.jsonl"))
        {
            if (Differences.TryGetValue(step.Note, out var difference) && difference is null) continue;
            await PrepareAsync(step);
            string body = ExternalAddresses().Replace(step.Request, $"[\"{east.TlsAddress}\"]");
            foreach ((string recorded, string generated) in tokens) body = body.Replace(recorded, generated, StringComparison.Ordinal);
            Api api = (step.Cluster switch { "east" => east, "west" => west, _ => off }).Api;
            Step expected = step.Path == "/v1/peering/g" && step.Method == "GET" ? step with { Status = 404, Body = "Peering not found for \"g\"" } : step;

            // A read may wait for the stream, unless it follows a write immediately.
            AgentResponse response = await step.SendAsync(api, body);
            bool mayWait = step.Method == "GET" && !step.Note.StartsWith("right after", StringComparison.Ordinal);
            for (int i = 0; mayWait && i < 200 && !IsExpected(); i++)
            {
                await cluster.Delay(TimeSpan.FromSeconds(1));
                response = await step.SendAsync(api, body);
            }

            Assert.True(IsExpected(), $"{step}\n{Normalize(expected.Body)}\n{response.Status} {Normalize(response.Text)}");
            if (step.Path != "/v1/peering/token" || step.Status != 200) continue;
            if (response.Status == 200) newest = GetToken(response.Text);
            tokens[GetToken(step.Body)] = newest;

            bool IsExpected() => difference is var (status, text)
                ? response.Status == status && response.Text.Contains(text, StringComparison.Ordinal)
                : response.Status == expected.Status && Normalize(response.Text) == Normalize(expected.Body);
        }

        async Task PrepareAsync(Step step)
        {
            if (step.Cluster != "east") return;
            if (step.Note == "with imports and exports") await east.ExportAsync("native", "remote", "web");
            // Until the dialer has noticed its new secret, the previous stream would satisfy the reads.
            if (step.Note == "after the new token") await cluster.Delay(TimeSpan.FromSeconds(1));
            if (step.Note == "the connection was cut") cluster.Network.Partition(east.Agent);
            if (step.Note != "after both CAs were rotated") return;
            cluster.Network.Heal();
            await east.RotateCaAsync();
            await west.RotateCaAsync();
        }
    });

    [Fact]
    public Task Invalid_and_denied_requests_get_Consuls_errors() => VirtualCluster.RunAsync(1, async cluster =>
    {
        Api api = (await PeeredServer.StartAsync(cluster, "west")).Api;
        foreach (Step step in Step.Read("http-errors.jsonl").Where(static step => step.Path.StartsWith("/v1/peering", StringComparison.Ordinal)))
        {
            // Some errors continue with a remedy.
            AgentResponse response = (await step.SendAsync(api, step.Request)).Expect(step.Status);
            Assert.StartsWith(step.Body, response.Text, StringComparison.Ordinal);
        }

        IEnumerable<Step> guarded = Step.Read("http-acl.jsonl").Where(static step => !step.Path.Contains("peer=", StringComparison.Ordinal));
        foreach (IGrouping<string, Step> rules in guarded.GroupBy(static step => step.Note))
        {
            string token = rules.Key switch
            {
                "anonymous" => "anonymous",
                "unknown token" => Guid.NewGuid().ToString(),
                _ => await api.CreateTokenAsync(rules.Key),
            };
            foreach (Step step in rules)
            {
                AgentResponse response = await (step with { Path = $"{step.Path}?token={token}" }).SendAsync(api, step.Request);
                Assert.Equal(Normalize(step.Body), Normalize(response.Expect(step.Status).Text));
            }
        }
    });

    private static string GetToken(string response) => $"{JsonNode.Parse(response)!["PeeringToken"]}";

    /// <summary>Replaces the values that differ between runs, and retains the fields and their order.</summary>
    private static string Normalize(string body)
    {
        body = LeftoverDialer().Replace(body.Trim().Replace("rpc error making call: ", "", StringComparison.Ordinal), "]");
        // A terminated peering has no stream to describe.
        if (body.Contains("TERMINATED", StringComparison.Ordinal)) body = StreamStatus().Replace(body, "");
        return VariableValue().Replace(body, "*");
    }

    [GeneratedRegex("""\[\s*"127\.0\.171\.[^\]]*\]""")]
    private static partial Regex ExternalAddresses();

    [GeneratedRegex(""",\{"ID":"[^"]*","Name":"b".*\]$""")]
    private static partial Regex LeftoverDialer();

    [GeneratedRegex("""(?<="StreamStatus":)\{[^}]*\}""")]
    private static partial Regex StreamStatus();

    [GeneratedRegex("""
        [0-9a-f]{8}-[0-9a-f-]{27} | -----BEGIN.*?END\ CERTIFICATE----- | eyJ[^"]* | (?<=Index":)\d+ | (?<="LastHeartbeat":)[^,]*
        | \d{4}-\d\d-\d\dT[\d:.]*Z | (?<="PeerServerAddresses":)\[[^\]]*\]
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex VariableValue();

    private sealed record Step(string Note, string Cluster, string Method, string Path, string Request, int Status, string Body)
    {
        public static IEnumerable<Step> Read(string name) =>
            from text in File.ReadLines(RecordedClusters.GetPath(name))
            let line = JsonNode.Parse(text)!
            let request = line["request"]!
            select new Step(
                $"{line["note"]}", $"{line["cluster"]}", $"{request["method"]}", $"{request["path"]}", $"{request["body"]}",
                (int)line["response"]!["status"]!, $"{line["response"]!["body"]}");

        public Task<AgentResponse> SendAsync(Api api, string body) => api.Send(new HttpMethod(Method), Path, Encoding.UTF8.GetBytes(body));

        public override string ToString() => $"{Cluster}: {Method} {Path} ({Note})";
    }
}
