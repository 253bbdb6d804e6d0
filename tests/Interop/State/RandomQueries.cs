using System.Globalization;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Interop.Tests.State;

/// <summary>Generates random prepared queries, many of them templates, and the sessions that some of them are bound to.</summary>
internal sealed class RandomQueries(Random random, StateModel model)
{
    private const string Node = "n1";

    private static readonly string[] s_names = ["", "web", "Web", "geo-", "été", "aaaaaaaa-0000-0000-0000-000000000001", "7", "a.b"];

    /// <summary>Template fragments. They are joined at random, so most results are invalid.</summary>
    private static readonly string[] s_parts =
    [
        "${", "}", "${name.full}", "${name.suffix}", "${match(1)}", "${match(0)}", "match(", "match(2)", ")", "(", "\"", "\\\"", "\\n", "$", "$$",
        "web", " ", "1", "2.5", "0", "-", "+", "*", "/", "%", "==", "!=", "<", ">=", "&&", "||", "!", "?", ":", "true", "false", "name.prefix",
        "agent.segment", "name.full", "[", "]", ",", "a.*.b", "é", "\"7\"", "\"0x1F\"", "\"x\"", "\"1.5\"", "\"true\"", "\n", ".", "_", "{", "\\",
    ];

    private static readonly string[] s_patterns =
    [
        "a", "b", "^", "$", ".", "*", "+", "?", "|", "(", ")", "(?:", "(?i)", "(?P<n>", "(?P<m>", "[", "]", "[^", "a-z", "-", "\\d", "\\W", "\\b",
        "\\pL", "\\p{Greek}", "\\P{^Latin}", "\\p{Nope}", "{2}", "{2,}", "{1001}", "{,3}", "{", "}", "\\Q", "\\E", "\\x41", "\\x{1F600}", "\\8", "\\",
        "[[:alpha:]]", "[[:nope:]]", "é", "(?s-i:", "(?U)", "(?x)", ",", "\\z", "\\C", "\\1", "(?", "(?=",
    ];

    public void Begin() => model.Apply(
        CommandType.Register, new RegisterRequest { Node = Node, Address = "127.0.0.1", Datacenter = "dc1" }, RegisterRequestCodec.Write);

    public void Next()
    {
        if (random.Next(12) == 0)
        {
            var session = new SessionRequest
            {
                Op = One(SessionRequest.Create, SessionRequest.Destroy),
                Session = new Session { Id = Id("bbbbbbbb"), Node = Node },
            };
            model.Apply(CommandType.Session, session, SessionRequestCodec.Write);
            return;
        }

        string op = random.Next(40) == 0 ? "swap" : One(PreparedQueryRequest.Create, PreparedQueryRequest.Update, PreparedQueryRequest.Delete);
        model.Apply(CommandType.PreparedQuery, new PreparedQueryRequest { Op = op, Query = Query() }, PreparedQueryRequestCodec.Write);
    }

    /// <summary>Creates and deletes a template that can be rejected only because of its expressions.</summary>
    public void NextTemplate()
    {
        PreparedQuery query = Query() with { Id = Id("aaaaaaaa"), Name = One("7", "geo-", "1.5", "true"), Session = "" };
        if (!query.IsTemplate) return;
        model.Apply(CommandType.PreparedQuery, new PreparedQueryRequest { Op = "create", Query = query }, PreparedQueryRequestCodec.Write);
        model.Apply(CommandType.PreparedQuery, new PreparedQueryRequest { Op = "delete", Query = query }, PreparedQueryRequestCodec.Write);
    }

    private PreparedQuery Query() => new()
    {
        Id = random.Next(12) == 0 ? One("", "x") : Id("aaaaaaaa"),
        Name = s_names[random.Next(s_names.Length)],
        Session = random.Next(6) == 0 ? One("zz", Id("bbbbbbbb"), Id("bbbbbbbb"), Id("BBBBBBBB")) : "",
        Token = "t",
        Template = new QueryTemplateOptions
        {
            Type = random.Next(3) == 0 ? "" : random.Next(20) == 0 ? "other" : QueryTemplateOptions.NamePrefixMatch,
            Regexp = random.Next(2) == 0 ? "" : Joined(s_patterns, 4),
            RemoveEmptyTags = random.Next(2) == 0,
        },
        Service = new ServiceQuery
        {
            Service = random.Next(2) == 0 ? "web" : "${" + Joined(s_parts, 4) + "}",
            Failover = new QueryFailover { NearestN = random.Next(3), Datacenters = random.Next(2) == 0 ? null : ["dc2"] },
            Tags = random.Next(3) switch { 0 => null, 1 => [], _ => [Joined(s_parts, 2), "!b"] },
            NodeMeta = random.Next(3) == 0 ? SortedMap<string>.Create([new("k", "${name.full}")]) : null,
            IgnoreCheckIds = random.Next(3) == 0 ? ["c"] : null,
            OnlyPassing = random.Next(2) == 0,
        },
        Dns = new QueryDnsOptions { Ttl = "10s" },
    };

    private string Id(string start) => $"{start}-0000-0000-0000-{random.Next(4).ToString("d12", CultureInfo.InvariantCulture)}";

    private string Joined(string[] parts, int most) =>
        string.Concat(Enumerable.Range(0, random.Next(1, most + 1)).Select(_ => parts[random.Next(parts.Length)]));

    private string One(params string[] texts) => texts[random.Next(texts.Length)];
}
