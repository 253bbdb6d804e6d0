using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>Replays every ACL decision recorded from a real Consul server and expects the same status and kind of body.</summary>
public sealed partial class PermissionMatrixTests
{
    /// <summary>Routes that this agent does not serve, or that belong to the ACL service, which has its own recorded tests.</summary>
    private static readonly string[] s_elsewhere =
    [
        "/v1/acl/", "/v1/connect/ca/", "/v1/agent/connect/ca/", "/v1/internal/acl/", "/v1/internal/ui/metrics-proxy",
        // The test server is not in a WAN pool.
        "/v1/agent/members?wan=1", "/v1/coordinate/datacenters",
    ];

    [Fact]
    public async Task Decisions_match_the_recorded_matrix()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        var requests = new MatrixRequests(agent);
        await requests.FillAsync();
        await requests.StartCaAsync();
        var wrong = new List<string>();
        int decided = 0;
        foreach (string[] row in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors/acl/permission-matrix.tsv")).Skip(1)
            .Select(static line => line.Split('\t')))
        {
            (string method, string request, string granted, string status, string body) = (row[0], row[1], row[2], row[3], row[4]);
            if (s_elsewhere.Any(start => request.StartsWith(start, StringComparison.Ordinal))) continue;
            // This request was sent twice during the recording.
            if (body.Contains("more than once", StringComparison.Ordinal)) continue;
            (string target, string? sent) = await requests.PrepareAsync(method, request);
            Reply reply = await agent.SendAsync(method, target, sent, await GetSecret(agent, granted));
            decided++;
            if (reply.Status.ToString() != status || GetKind(reply.Status, reply.Body) != GetKind(reply.Status, body))
                wrong.Add($"{method} {request} [{granted}]: {reply.Status} {Cut(reply.Body)}, not {status} {Cut(body)}");
        }

        Assert.True(wrong.Count == 0, $"{wrong.Count} of {decided}:\n{string.Join('\n', wrong)}");
        Assert.True(decided > 1085, $"only {decided} decisions");
    }

    private static async Task<string?> GetSecret(GuardedAgent agent, string granted) => granted switch
    {
        "(no token)" => null,
        "(unknown token)" => "11111111-1111-1111-1111-111111111111",
        "(no rules)" => await agent.SecretAsync(""),
        "(management)" => agent.Manager,
        _ => await agent.SecretAsync(Grant.Rules(granted)),
    };

    /// <summary>
    /// Classifies a response: errors by their full text, results by their JSON type and by what was visibly filtered out.
    /// </summary>
    private static string GetKind(int status, string body)
    {
        body = body.Trim();
        if (body.StartsWith('<')) return "<";
        if (body.Length > 0 && body[0] == '\u001f') return "<";
        if (body.Length == 0 || !"[{\"".Contains(body[0], StringComparison.Ordinal)) return status == 200 && body.Length > 20 ? "<" : body;
        return body[0] + (body.Length > 1 && body[1] is ']' or '}' ? "empty" : "") + string.Concat(Marks().Matches(body).Select(static m => m.Value));
    }

    private static string Cut(string text) => text.Length <= 160 ? text : text[..160];

    [GeneratedRegex("""^.{0,40}"(Results|Nodes)":(\[\]|\[\{|null)|"What":"Permission denied"|"Node":null""")]
    private static partial Regex Marks();
}
