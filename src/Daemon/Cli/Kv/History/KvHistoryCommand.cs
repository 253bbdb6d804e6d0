using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary><c>consul kv history</c>: lists the versions of a key, or the writes under a prefix.</summary>
internal sealed class KvHistoryCommand : HistoryCommand
{
    private const int ValueLengthMax = 48;

    private readonly Flag<bool> _recurse;

    public KvHistoryCommand() => _recurse = Flags.Bool("recurse", "List the writes to all keys with the prefix, one line per index.");

    public override string Name => "kv history";

    public override string Synopsis => "Lists the previous versions of keys";

    protected override string Usage => """
        Usage: consul-fast kv history [options] KEY_OR_PREFIX

          Lists the retained versions of a key, newest first. A history rule must cover
          the key; see "consul-fast operator kv-history". Tokens other than your own are
          shown only with acl:read. With -format=json, prints every version with its
          full value, also with -recurse.
        """;

    protected override string? Validate(string[] arguments) => RequireKey(arguments, _recurse.Value);

    protected override async Task ExecuteAsync(ConsulClient client, string key, CommandContext context)
    {
        var query = new QueryText().AddIf(Shared.Stale, "stale").AddIf(_recurse.Value, "recurse");
        Reply reply = await client.GetAsync(GetHistoryPath(key), query.AddIf(_recurse.Value && !IsJson, "keys"));
        string[][] rows = Read(reply, root => _recurse.Value ? DescribeWrites(root, context) : DescribeVersions(root, context));
        if (rows.Length == 0) AclHint.Write(context, reply, "key:read");
        string[] columns = _recurse.Value ? ["Change"] : ["TTL", "Value"];
        context.Out.WriteLine(IsJson ? FormatJson(reply) : TextTable.Columns([["Index", "Time", "Token", .. columns], .. rows]));
    }

    private static string[][] DescribeVersions(JsonElement versions, CommandContext context) =>
    [
        .. versions.Items().Select(version =>
            CreateRow(version, context, TextOrDash(version, "TTL"), version.Flag("Deleted") ? "(deleted)" : Abbreviate(version))),
    ];

    /// <summary>Omits the versions without a time, because the other changes at their indexes are unknown.</summary>
    private static string[][] DescribeWrites(JsonElement versions, CommandContext context) =>
    [
        .. versions.Items().Where(static version => version.Text("Time").Length > 0).GroupBy(static version => version.Number("Index"))
            .Select(write => CreateRow(
                write.First(), context,
                string.Join(", ", write.GroupBy(static version => version.Flag("Deleted")).Select(DescribeChanges)))),
    ];

    private static string DescribeChanges(IGrouping<bool, JsonElement> versions) =>
        (versions.Key ? "deleted " : "set ") + (versions.Count() is > 1 and var count ? $"{count} keys" : versions.First().Text("Key"));

    private static string[] CreateRow(JsonElement version, CommandContext context, params string[] details) =>
    [
        Format(version.Number("Index")), TextOrDash(version, "Time"), TokenLabel.Format(version, "AccessorID", context.IsOutputTerminal),
        .. details,
    ];

    private static string TextOrDash(JsonElement version, string name) => version.Text(name) is { Length: > 0 } text ? text : "-";

    private static string Abbreviate(JsonElement version)
    {
        byte[] value = version.Bytes("Value");
        if (value.Length <= ValueLengthMax) return Encoding.UTF8.GetString(value);
        return $"{Encoding.UTF8.GetString(value, 0, ValueLengthMax)}... ({value.Length} bytes)";
    }
}
