using System.Text;
using System.Text.Unicode;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary><c>consul kv diff</c>: compares a key or prefix at two indexes.</summary>
internal sealed class KvDiffCommand : HistoryCommand
{
    private readonly Flag<ulong> _from;
    private readonly Flag<ulong> _to;
    private readonly Flag<bool> _recurse;

    public KvDiffCommand()
    {
        _from = Flags.UInt("from", "The earlier index. Required.");
        _to = Flags.UInt("to", "The later index. Defaults to the current state.");
        _recurse = Flags.Bool("recurse", "Compare all keys with the prefix.");
    }

    public override string Name => "kv diff";

    public override string Synopsis => "Shows how keys changed between two indexes";

    protected override string Usage => """
        Usage: consul-fast kv diff [options] -from=INDEX KEY_OR_PREFIX

          Prints the lines of each value that were removed (-) and added (+). A history
          rule must cover the key or prefix.
        """;

    protected override string? Validate(string[] arguments) =>
        RequireKey(arguments, _recurse.Value) ?? (_from.Value == 0 ? "Error! -from must be an index above 0" : null);

    protected override async Task ExecuteAsync(ConsulClient client, string key, CommandContext context)
    {
        (Dictionary<string, KvPair> before, ulong current) = await ReadAsync(client, key, _from.Value);
        ulong to = _to.Value > 0 ? _to.Value : current;
        (Dictionary<string, KvPair> after, _) = await ReadAsync(client, key, to);
        foreach (string name in before.Keys.Union(after.Keys).Order(StringComparer.Ordinal))
        {
            string[] lines = [.. Compare(before.GetValueOrDefault(name), after.GetValueOrDefault(name))];
            if (lines.Length == 0) continue;
            context.Out.WriteLine($"--- {TerminalText.Escape(name)} at {_from.Value}");
            context.Out.WriteLine($"+++ {TerminalText.Escape(name)} at {to}");
            foreach (string line in lines) context.Out.WriteLine(TerminalText.EscapeLines(line, c0Only: false));
        }
    }

    private async Task<(Dictionary<string, KvPair> Pairs, ulong Index)> ReadAsync(ConsulClient client, string key, ulong index)
    {
        var query = new QueryText().Add("at", Format(index)).AddIf(Shared.Stale, "stale").AddIf(_recurse.Value, "recurse");
        Reply reply = await client.GetAsync(GetHistoryPath(key), query);
        // Keys that are not valid UTF-8 can have the same name in JSON.
        IEnumerable<KvPair> pairs = Read(reply, KvPair.ReadAll).DistinctBy(static pair => pair.Key);
        return (pairs.ToDictionary(static pair => pair.Key), reply.Index);
    }

    private static IEnumerable<string> Compare(KvPair? before, KvPair? after)
    {
        if (before is null || after is null) yield return before is null ? "(created)" : "(deleted)";
        else if (before.Flags != after.Flags) yield return $"(flags changed from {before.Flags} to {after.Flags})";
        if (before is not null && after is not null && before.Ttl != after.Ttl)
            yield return after.Ttl.Length == 0 ? "(TTL removed)" : $"(TTL set to {after.Ttl})";
        byte[] left = before?.Value ?? [], right = after?.Value ?? [];
        if (left.AsSpan().SequenceEqual(right)) yield break;
        if (!Utf8.IsValid(left) || !Utf8.IsValid(right))
        {
            yield return $"(binary value changed from {left.Length} to {right.Length} bytes)";
            yield break;
        }

        foreach (string line in LineDiff.Compare(SplitLines(left), SplitLines(right))) yield return line;
    }

    private static string[] SplitLines(byte[] value) => value.Length == 0 ? [] : Encoding.UTF8.GetString(value).Split('\n');
}
