using System.Text;
using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>The kind of lookup that a name in the zone requests.</summary>
internal enum NameKind
{
    /// <summary>An invalid name.</summary>
    None,

    /// <summary>A name without records that has names below it, such as <c>service.dc1</c>, provided that its datacenter exists.</summary>
    Parent,
    Node,
    Service,

    /// <summary>A service's Connect-capable instances.</summary>
    Connect,

    /// <summary>The ingress gateways that expose a service.</summary>
    Ingress,
    Query,

    /// <summary>A service's virtual IP.</summary>
    Virtual,

    /// <summary>An IP address encoded in the name.</summary>
    Address,
}

/// <summary>A parsed name in the zone. All strings are lowercase.</summary>
/// <param name="Subject">The node, service, prepared query or address.</param>
/// <param name="Tag">The service tag; empty for any.</param>
/// <param name="Datacenter">Empty for the local datacenter.</param>
/// <param name="Peer">
/// The cluster peer; empty for none. Only the label after <c>virtual</c> can be either a datacenter or a peer, and then sets both.
/// </param>
internal sealed record QuestionName(NameKind Kind, string Subject = "", string Tag = "", string Datacenter = "", string Peer = "")
{
    private static readonly QuestionName s_none = new(NameKind.None);

    /// <summary>The name of a service's port; empty for the default port.</summary>
    public string Port { get; private init; } = "";

    /// <summary>Whether the subject may be the protocol or tag label of an RFC 2782 name, as in <c>_tcp.service</c>.</summary>
    public bool MayBeParent =>
        Kind is NameKind.Service or NameKind.Query && Tag.Length == 0 && Subject.StartsWith('_') && !Subject.Contains('.');

    /// <param name="labels">The name without the domain, in lowercase.</param>
    /// <param name="type">The query type. SRV queries may omit the <c>service</c> label.</param>
    public static QuestionName Parse(ReadOnlySpan<byte> labels, RecordType type)
    {
        var words = new List<string>();
        for (int at = 0; at < labels.Length; at += labels[at] + 1) words.Add(Encoding.UTF8.GetString(labels.Slice(at + 1, labels[at])));
        for (int i = words.Count - 1; i >= 0; i--)
        {
            NameKind kind = GetKind(words[i]);
            // In web.service.virtual, the last label is a datacenter.
            if (kind == NameKind.Virtual && i > 1 && i == words.Count - 1 && GetKind(words[i - 1]) != NameKind.None) continue;
            // In web.service.node.peer, the label before the last is a peer.
            if (i > 0 && i == words.Count - 2 && words[^1] == "peer" && GetKind(words[i - 1]) != NameKind.None) continue;
            // In web.service.query.port, the label before the last names a port.
            if (i + 1 < words.Count && words[i + 1] == "port" && words.IndexOf("service", 0, i) > 0) continue;
            bool isShort = kind == NameKind.None && words[i].StartsWith('_');
            // Other query types use the short form only while a resolver walks down to an SRV name.
            if (isShort && type != RecordType.Srv && (i > 1 || words.Take(i).Any(static word => !word.StartsWith('_')))) continue;
            if (kind == NameKind.None && !isShort) continue;
            string[] subject = [.. words[..(isShort ? i + 1 : i)]];
            string[] suffix = [.. words[(i + 1)..]];
            if (ParseSuffix(suffix, kind, hasSubject: subject.Length > 0) is not var (datacenter, peer, port)) return s_none;
            if (port.Length > 0 && kind != NameKind.Service && !isShort) return s_none;
            if (subject.Length == 0 || (isShort && type != RecordType.Srv)) return new(NameKind.Parent, Datacenter: datacenter);
            QuestionName name = Make(isShort ? NameKind.Service : kind, subject, datacenter);
            return peer.Length + port.Length == 0 ? name : name with { Peer = peer, Port = port };
        }

        return ParseParent([.. words]) is { } parent ? new(NameKind.Parent, Datacenter: parent.Datacenter) : s_none;
    }

    /// <summary>Parses the labels after the kind. Returns null if they are invalid for that kind.</summary>
    private static Suffix? ParseSuffix(string[] suffix, NameKind kind, bool hasSubject) => (suffix, kind) switch
    {
        ([], _) => new Suffix(""),
        ([string label], _) => new Suffix(label, kind == NameKind.Virtual ? label : ""),
        (_, NameKind.Address) => hasSubject ? new Suffix("") : null,
        (_, NameKind.Query) => null,
        (_, NameKind.Ingress) when ParsePairs(suffix) is { Peer.Length: > 0 } => null,
        _ => ParsePairs(suffix),
    };

    /// <summary>Parses a name that is only the end of a lookup, such as <c>dc1</c> or <c>ns.dc1.dc</c>.</summary>
    private static Suffix? ParseParent(string[] words) => words switch
    {
        ["dc" or "ns" or "ap" or "peer" or "port", ..] when words.Length % 2 == 1 => ParsePairs(words.AsSpan(1)),
        [string datacenter] => new Suffix(datacenter),
        _ => ParsePairs(words),
    };

    /// <summary>Parses labeled pairs in any order, such as <c>default.ns.dc1.dc</c>.</summary>
    /// <returns>Null for a sameness group, another namespace or partition, or both a datacenter and a peer.</returns>
    private static Suffix? ParsePairs(ReadOnlySpan<string> words)
    {
        if (words.Length % 2 == 1) return null;
        string datacenter = "", peer = "", port = "";
        for (int i = 0; i < words.Length; i += 2)
        {
            bool isLocated = datacenter.Length + peer.Length > 0;
            if (words[i + 1] == "dc" && !isLocated) datacenter = words[i];
            else if (words[i + 1] == "peer" && !isLocated) peer = words[i];
            else if (words[i + 1] == "port" && port.Length == 0) port = words[i];
            else if (words[i + 1] is not ("ns" or "ap") || words[i] != "default") return null;
        }

        return new Suffix(datacenter, peer, port);
    }

    private static NameKind GetKind(string word) => word switch
    {
        "node" => NameKind.Node,
        "service" => NameKind.Service,
        "connect" => NameKind.Connect,
        "ingress" => NameKind.Ingress,
        "virtual" => NameKind.Virtual,
        "query" => NameKind.Query,
        "addr" => NameKind.Address,
        _ => NameKind.None,
    };

    private static QuestionName Make(NameKind kind, string[] subject, string datacenter) => kind switch
    {
        NameKind.Service when subject is [['_', .. var service], ['_', .. var tag]] =>
            new(kind, service, tag == "tcp" ? "" : tag, datacenter),
        NameKind.Query when subject is [['_', ..], .., ['_', ..]] => new(kind, string.Join('.', subject[..^1])[1..], "", datacenter),
        // Tags, like node and query names, may contain dots.
        NameKind.Service => new(kind, subject[^1], string.Join('.', subject[..^1]), datacenter),
        NameKind.Connect or NameKind.Ingress or NameKind.Virtual => new(kind, subject[^1], "", datacenter),
        NameKind.Address => subject.Length == 1 ? new(kind, subject[0]) : s_none,
        _ => new(kind, string.Join('.', subject), "", datacenter),
    };

    /// <summary>What the labels after the kind select.</summary>
    private readonly record struct Suffix(string Datacenter, string Peer = "", string Port = "");
}
