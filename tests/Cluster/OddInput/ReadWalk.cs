using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Consul.Fast.Cluster.Tests.Faults;
using Consul.Fast.Cluster.Tests.Peering;
using Consul.Fast.Daemon.Dns.Answers;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Cluster.Tests.OddInput;

/// <summary>Sends GET requests to every pattern of the route table, and queries every kind of DNS name.</summary>
/// <param name="agents">Each request goes through one of these.</param>
internal sealed class ReadWalk(VirtualCluster cluster, PeeredServer server, ClusterAgent[] agents, OddWrites writes, Random random)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);
    private static readonly UriCreationOptions s_verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    /// <summary>These make a request wait, or send it elsewhere.</summary>
    private static readonly string[] s_omittedParameters = ["index", "wait", "hash", "dc"];

    private static readonly string[] s_recordTypes = ["ANY", "SRV", "A", "TXT"];

    /// <summary>Returns the reads that got no proper response.</summary>
    public async Task<List<string>> FindProblemsAsync(string[] names)
    {
        List<string> problems = [];
        foreach (DocumentedRoute route in ListRoutes())
        {
            QueryParameter[] optional = [.. route.Query.Where(static each => !each.IsRequired && !s_omittedParameters.Contains(each.Name))];
            foreach (string path in ListPaths(route, names))
            {
                string target = $"{path}?{string.Join('&', route.Query.Where(static each => each.IsRequired).Select(Format))}";
                if (await CheckAsync(target, mayFail: false) is { } problem) problems.Add(problem);
                if (optional.Length == 0) continue;
                // As in Consul, many invalid parameters cause the status 500.
                target += $"&{Format(random.Pick(optional))}&{Format(random.Pick(optional))}";
                if (await CheckAsync(target, mayFail: true) is { } optionalProblem) problems.Add(optionalProblem);
            }
        }

        IEnumerable<string> labels = names.Where(static name => name.Length is > 0 and < 64)
            .Select(static name => Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(name))).Union(["web", "db", "n1"]);
        foreach (string name in labels.SelectMany(ListDnsNames).Distinct())
        {
            string type = name.EndsWith(".arpa", StringComparison.Ordinal) ? "PTR" : random.Pick(s_recordTypes);
            DnsMessage response = await server.QueryDnsAsync(name, type).WaitAsync(s_timeout, cluster.Time);
            if (response.Code is not ("NOERROR" or "NXDOMAIN")) problems.Add($"DNS {type} {name}: {response.Code}");
        }

        return problems;

        string Format(QueryParameter parameter) => parameter switch
        {
            { Type: "boolean" } or { Name: "kind" } => $"{parameter.Name}=",
            { Type: "integer" } => $"{parameter.Name}={random.Pick(OddValues.Integers)}",
            { Name: "by" } => $"by={random.Pick(["source", "destination"])}",
            { Name: "near" } => $"near={OddValues.EscapeForUrl(random.Pick(["n1", "_agent", random.Pick(names)]))}",
            _ => $"{parameter.Name}={OddValues.EscapeForUrl(random.Pick(names))}",
        };
    }

    private static IEnumerable<string> ListDnsNames(string label) => Enum.GetValues<NameKind>().Select(kind => kind switch
    {
        NameKind.None => $"{label}.consul",
        NameKind.Parent => "service.consul",
        NameKind.Address => "0a090001.addr.consul",
        _ => $"{label}.{kind.ToString().ToLowerInvariant()}.consul",
    }).Append("1.0.9.10.in-addr.arpa").Append("1.1.9.10.in-addr.arpa");

    private static string? FindProblem(AgentResponse response, bool mayFail)
    {
        if (response.Status >= 500 && !mayFail && !Exemptions.Errors.Any(error => Regex.IsMatch(response.Text, error)))
            return $"{response.Status} {response.Text}";
        if (response.Status != 200 || response.ContentType != "application/json") return null;
        try
        {
            _ = response.Json;
            return null;
        }
        catch (JsonException ex)
        {
            return $"invalid JSON: {ex.Message}";
        }
    }

    /// <summary>Returns the documented reads of each pattern, or the pattern itself if nothing is documented for it.</summary>
    private IEnumerable<DocumentedRoute> ListRoutes()
    {
        string[] patterns = [.. server.Agent.RoutePatterns];
        ILookup<string?, DocumentedRoute> documented = DocumentedRoute.All.ToLookup(route => patterns
            .Where(pattern => pattern[^1] == '/' ? route.Path.StartsWith(pattern, StringComparison.Ordinal) : route.Path == pattern)
            .MaxBy(static pattern => pattern.Length));
        return patterns.Except(Exemptions.Reads)
            .SelectMany(pattern => documented[pattern].DefaultIfEmpty(new DocumentedRoute("GET", pattern, [])))
            .Where(static route => route.Method == "GET");
    }

    private IEnumerable<string> ListPaths(DocumentedRoute route, string[] names)
    {
        if (!route.Path.Contains('{', StringComparison.Ordinal)) return [route.Path];
        if (route.Path.Contains("{kind}", StringComparison.Ordinal))
        {
            return ConfigEntryKinds.All
                .Select(kind => route.Fill(parameter => parameter == "kind" ? kind : OddValues.EscapeForUrl(random.Pick(names))));
        }

        string[] ids = [.. writes.FindIds(route.Path)];
        string[] ordinary = route.Path.Split('{', '}')[1] switch
        {
            "state" => ["any", "critical"],
            "node" => ["n1"],
            "gateway" => ["gateway", "exit"],
            "key" => ["k"],
            _ => ["web"],
        };
        // The ordinary names show the odd rows that refer to them.
        return ids.Union(ordinary).Union([random.Pick(names), random.Pick(names), random.Pick(names)])
            .Select(value => route.Fill(_ => OddValues.EscapeForUrl(value)));
    }

    private async Task<string?> CheckAsync(string target, bool mayFail)
    {
        ClusterAgent agent = random.Pick(agents);
        using var timeout = new CancellationTokenSource(s_timeout, cluster.Time);
        string? problem;
        try
        {
            var url = new Uri($"{agent.Http.BaseAddress}{target[1..]}", s_verbatim);
            using HttpResponseMessage message = await agent.Http.GetAsync(url, HttpCompletionOption.ResponseHeadersRead, timeout.Token);
            if (message.Content.Headers.ContentType?.MediaType == "text/event-stream")
            {
                using var events = new StreamReader(await message.Content.ReadAsStreamAsync(timeout.Token));
                problem = await events.ReadLineAsync(timeout.Token) is null ? "the stream has no event" : null;
            }
            else problem = FindProblem(await AgentResponse.Read(message).WaitAsync(timeout.Token), mayFail);
        }
        catch (Exception ex) when (ex is HttpRequestException or IOException or OperationCanceledException)
        {
            problem = $"no response: {ex.Message}";
        }

        return problem is null ? null : $"GET {target} through {agent}: {problem}";
    }
}
