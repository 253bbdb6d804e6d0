using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Queries;

/// <summary>Renders a prepared query template for a requested name.</summary>
internal static class QueryTemplate
{
    /// <summary>Validates a template for the state machine, which does not enforce the <see cref="TemplateLimits"/>.</summary>
    /// <returns>The error, or null.</returns>
    public static string? Check(PreparedQuery query) => TryFillOwnName(query) is { ExceedsLimit: false } error ? error.Message : null;

    /// <summary>Expands a template for its own name, the shortest name that it matches.</summary>
    /// <returns>The error, or null.</returns>
    public static HilException? TryFillOwnName(PreparedQuery query)
    {
        try
        {
            Fill(query, query.Name, segment: "");
            return null;
        }
        catch (HilException ex)
        {
            return ex;
        }
    }

    /// <param name="name">The requested name.</param>
    /// <param name="segment">The network segment of the caller.</param>
    /// <exception cref="HilException">The template is invalid, or cannot be rendered for this name.</exception>
    public static PreparedQuery Fill(PreparedQuery query, string name, string segment)
    {
        if (query.Template.Type != QueryTemplateOptions.NamePrefixMatch)
            throw new HilException($"Bad Template.Type '{query.Template.Type}'");
        var parsed = new Dictionary<string, HilNode>();
        Each(query.Service, (path, text) => Parse(parsed, path, text));
        var budget = new TemplateBudget();
        Range[] matches = query.Template.Regexp.Length == 0 ? [] : Compile(query.Template.Regexp).Match(name, budget) ?? [];
        var variables = new Dictionary<string, string>
        {
            ["name.full"] = name,
            ["name.prefix"] = query.Name,
            ["name.suffix"] = name.StartsWith(query.Name, StringComparison.Ordinal) ? name[query.Name.Length..] : name,
            ["agent.segment"] = segment,
        };
        var evaluator = new HilEvaluator(
            variables, position => position >= 0 && position < matches.Length ? name[matches[position]] : "", budget);
        ServiceQuery filled = Each(query.Service, (path, text) => Fill(evaluator, parsed[path], path, text));
        if (query.Template.RemoveEmptyTags) filled = filled with { Tags = [.. (filled.Tags ?? []).Where(static tag => tag.Length > 0)] };
        return query with { Service = filled };
    }

    private static GoRegex Compile(string pattern) => GoRegex.TryParse(pattern, out GoRegex? regex, out string error, out bool exceedsLimit)
        ? regex! : throw new HilException($"Bad Regexp: {error}") { ExceedsLimit = exceedsLimit };

    private static string Fill(HilEvaluator evaluator, HilNode parsed, string path, string text)
    {
        try
        {
            return evaluator.Fill(parsed);
        }
        catch (HilException ex) when (!ex.ExceedsLimit)
        {
            throw new HilException($"Bad evaluation for '{text}' in Service{path}: {ex.Message}");
        }
    }

    private static string Parse(Dictionary<string, HilNode> parsed, string path, string text)
    {
        try
        {
            parsed[path] = HilParser.Parse(text);
            return text;
        }
        catch (HilException ex)
        {
            throw new HilException($"Bad format '{text}' in Service{path}: {ex.Message}");
        }
    }

    /// <summary>Applies a replacement to every string in a query.</summary>
    private static ServiceQuery Each(ServiceQuery query, Func<string, string, string> replace)
    {
        return query with
        {
            Service = replace(".Service", query.Service),
            Failover = query.Failover with
            {
                Datacenters = List(".Failover.Datacenters", query.Failover.Datacenters),
                Targets = query.Failover.Targets?.Select((target, index) => new QueryFailoverTarget(
                    Optional($".Failover.Targets[{index}].Peer", target.Peer),
                    replace($".Failover.Targets[{index}].Datacenter", target.Datacenter))).ToArray(),
            },
            IgnoreCheckIds = List(".IgnoreCheckIDs", query.IgnoreCheckIds),
            Near = replace(".Near", query.Near),
            Tags = List(".Tags", query.Tags),
            NodeMeta = Map(".NodeMeta", query.NodeMeta),
            ServiceMeta = Map(".ServiceMeta", query.ServiceMeta),
            Peer = Optional(".Peer", query.Peer),
        };

        string Optional(string path, string text) => text.Length == 0 ? text : replace(path, text);

        string[]? List(string path, IReadOnlyList<string>? texts) =>
            texts is null ? null : [.. texts.Select((text, index) => replace($"{path}[{index}]", text))];

        SortedMap<string>? Map(string path, SortedMap<string>? texts) => texts is null ? null
            : SortedMap<string>.Create(texts.Select(pair => KeyValuePair.Create(pair.Key, replace($"{path}[{pair.Key}]", pair.Value))));
    }
}
