using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>consul members</c>: lists the members of the gossip pool as seen by the agent.</summary>
internal sealed class MembersCommand : ClientCommand
{
    private const string AllSegments = "_all";

    private readonly Flag<bool> _detailed;
    private readonly Flag<string> _filter;
    private readonly Flag<string> _segment;
    private readonly Flag<string> _status;
    private readonly Flag<bool> _versions;
    private readonly Flag<bool> _wan;

    public MembersCommand()
        : base(ClientFlagSets.Client)
    {
        _detailed = Flags.Bool("detailed", "Shows all tags of each member. The tag consul_fast holds the version of Consul.Fast.");
        _filter = Flags.String("filter", "Keeps only members that satisfy this expression, such as 'Tags.role == consul'.");
        _segment = Flags.String("segment", "Filter members by segment. Segments are a Consul Enterprise feature.", AllSegments);
        _status = Flags.String("status", "Keeps only members whose status matches this regular expression, such as 'failed|left'.", ".*");
        _versions = Flags.Bool("versions", "Adds each member's product and its version. Build is only the Consul version of its API.");
        _wan = Flags.Bool("wan", "Lists the servers of all federated datacenters. The agent must be a server.");
    }

    public override string Name => "members";

    public override string Synopsis => "Lists the agents in the gossip pool";

    protected override StrayArguments StrayArguments => StrayArguments.Warn;

    protected override string Usage => """
        Usage: consul-fast members [options]

          Lists the agents that this agent knows through gossip, with their addresses
          and statuses. It omits nodes that the token may not read, and exits with 2 if
          no member remains.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (!GoRegex.TryParse(_status.Value, out GoRegex? status, out string problem))
            return context.Fail($"Failed to compile status regexp: {problem}");

        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        var query = new QueryText().AddIf(_wan.Value, "wan", "1").AddIf(!_wan.Value, "segment", _segment.Value)
            .AddIf(_filter.Value.Length > 0, "filter", _filter.Value);
        Reply reply = await client.GetAsync("/v1/agent/members", query);
        if (!reply.TryRead(root => root.Items().Select(Read).ToArray(), out Member[]? all, out string error))
        {
            return context.Fail($"Error retrieving members: {error}");
        }

        Member[] members = [.. all.Where(member => status!.IsMatch(member.Agent.Status))
            .OrderBy(static member => member.Segment, StringComparer.Ordinal)
            .ThenBy(static member => member.Agent.Name, StringComparer.Ordinal)];
        if (all.Length == 0) AclHint.Write(context, reply, "node:read", isNeverEmpty: !_wan.Value && _filter.Value.Length == 0);
        if (members.Length == 0) return ExitCode.NoMatch;
        string[] header = _detailed.Value
            ? ["Node", "Address", "Status", "Tags"]
            : ["Node", "Address", "Status", "Type", "Build", "Protocol", "DC", "Segment"];
        List<string[]> rows = [_versions.Value ? [.. header, "Product", "Version"] : header, .. members.Select(FormatRow)];
        context.Out.WriteLine(TextTable.Columns(rows));
        return ExitCode.Success;
    }

    private Member Read(JsonElement member) => Member.Read(member, allSegments: _segment.Value == AllSegments);

    private string[] FormatRow(Member member)
    {
        string[] row = _detailed.Value ? member.Detailed : member.Columns;
        return _versions.Value ? [.. row, member.Agent.Product, member.Agent.Version] : row;
    }

    private sealed record Member(ClusterMember Agent, string Segment, string[] Columns, string[] Detailed)
    {
        /// <param name="allSegments">Whether all segments were requested. Servers belong to every segment.</param>
        public static Member Read(JsonElement member, bool allSegments)
        {
            JsonElement tags = member.Field("Tags");
            string role = tags.Text("role");
            string segment = allSegments && role == "consul" ? "<all>" : tags.Text("segment") is { Length: > 0 } tag ? tag : "<default>";
            string type = role switch { "consul" => "server", "node" => "client", _ => "unknown" };
            var agent = ClusterMember.Read(member);
            (string name, string address, string status) = (agent.Name, agent.Endpoint, agent.Status);
            return new Member(
                agent,
                segment,
                type == "unknown" ? [name, address, status, type, "", "", "", ""]
                    : [name, address, status, type, Build(tags.Text("build")), tags.Text("vsn"), tags.Text("dc"), segment],
                [name, address, status, AllTags(tags, segment)]);
        }

        /// <summary>Returns the version without the revision. The build tag is missing only on agents that predate it.</summary>
        private static string Build(string tag) => tag.Length == 0 ? "< 0.3" : tag.Split(':')[0];

        /// <summary>Formats the tags sorted by name. Always includes the segment, even if the member has no segment tag.</summary>
        private static string AllTags(JsonElement tags, string segment)
        {
            var all = new SortedDictionary<string, string>(StringComparer.Ordinal) { ["segment"] = segment };
            foreach (JsonProperty tag in tags.Members()) all.TryAdd(tag.Name, tag.Value.Text());
            return string.Join(',', all.Select(static tag => $"{tag.Key}={tag.Value}"));
        }
    }
}
