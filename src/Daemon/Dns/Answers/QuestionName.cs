using System.Text;
using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>The kind of lookup that a name in the zone requests.</summary>
internal enum NameKind
{
    /// <summary>An invalid name.</summary>
    None,
    Node,
    Service,

    /// <summary>A service's Connect-capable instances.</summary>
    Connect,

    /// <summary>The ingress gateways that expose a service.</summary>
    Ingress,
    Query,

    /// <summary>An IP address encoded in the name.</summary>
    Address,
}

/// <summary>A parsed name in the zone. All strings are lowercase.</summary>
/// <param name="Subject">The node, service, prepared query or address.</param>
/// <param name="Tag">The service tag; empty for any.</param>
/// <param name="Datacenter">Empty for the local datacenter.</param>
internal sealed record QuestionName(NameKind Kind, string Subject = "", string Tag = "", string Datacenter = "")
{
    private static readonly QuestionName s_none = new(NameKind.None);

    /// <param name="labels">The name without the domain, in lowercase.</param>
    /// <param name="type">The query type. SRV queries may omit the <c>service</c> label.</param>
    public static QuestionName Parse(ReadOnlySpan<byte> labels, RecordType type)
    {
        var words = new List<string>();
        for (int at = 0; at < labels.Length; at += labels[at] + 1) words.Add(Encoding.UTF8.GetString(labels.Slice(at + 1, labels[at])));
        for (int i = words.Count - 1; i >= 0; i--)
        {
            NameKind kind = KindOf(words[i]);
            bool isShort = kind == NameKind.None && type == RecordType.Srv && words[i].StartsWith('_');
            if (kind == NameKind.None && !isShort) continue;
            string[] subject = [.. words[..(isShort ? i + 1 : i)]];
            string[] suffix = [.. words[(i + 1)..]];
            if (subject.Length == 0 || (suffix.Length > 1 && kind != NameKind.Address)) return s_none;
            return Make(isShort ? NameKind.Service : kind, subject, suffix.Length == 1 ? suffix[0] : "");
        }

        return s_none;
    }

    private static NameKind KindOf(string word) => word switch
    {
        "node" => NameKind.Node,
        "service" => NameKind.Service,
        "connect" => NameKind.Connect,
        "ingress" => NameKind.Ingress,
        "query" => NameKind.Query,
        "addr" => NameKind.Address,
        _ => NameKind.None,
    };

    private static QuestionName Make(NameKind kind, string[] subject, string datacenter) => kind switch
    {
        NameKind.Service when subject is [['_', .. var service], ['_', .. var tag]] =>
            new(kind, service, tag == "tcp" ? "" : tag, datacenter),
        // Tags, like node and query names, may contain dots.
        NameKind.Service => new(kind, subject[^1], string.Join('.', subject[..^1]), datacenter),
        NameKind.Connect or NameKind.Ingress => new(kind, subject[^1], "", datacenter),
        NameKind.Address => subject.Length == 1 ? new(kind, subject[0]) : s_none,
        _ => new(kind, string.Join('.', subject), "", datacenter),
    };
}
