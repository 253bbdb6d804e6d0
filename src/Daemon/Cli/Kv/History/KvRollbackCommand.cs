using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary><c>consul kv rollback</c>: restores a key or prefix to its state at an earlier index.</summary>
internal sealed class KvRollbackCommand : HistoryCommand
{
    private readonly Flag<ulong> _at;
    private readonly Flag<bool> _cas;
    private readonly Flag<ulong> _modifyIndex;
    private readonly Flag<bool> _dryRun;
    private readonly Flag<bool> _recurse;

    public KvRollbackCommand()
    {
        _at = Flags.UInt("at", "The index whose state is restored. To undo the write at index N, use N-1. Required.");
        _cas = Flags.Bool("cas", "Fail if a key changed after -modify-index, which is then required.");
        _modifyIndex = Flags.UInt("modify-index", "The index that -dry-run printed, for -cas.");
        _dryRun = Flags.Bool("dry-run", "Print the changes without making them.");
        _recurse = Flags.Bool("recurse", "Roll back all keys with the prefix.");
    }

    public override string Name => "kv rollback";

    public override string Synopsis => "Restores keys to their state at an earlier index";

    protected override string Usage => """
        Usage: consul-fast kv rollback [options] -at=INDEX KEY_OR_PREFIX

          Atomically restores the values that the keys had at the index, and deletes
          the keys that were created after it. Skips keys that are locked, or were
          locked at the index. A history rule must cover the key or prefix.
        """;

    protected override string? Validate(string[] arguments) =>
        _at.Value == 0 ? "Error! -at must be an index above 0"
        : _cas.Value != (_modifyIndex.Value > 0) ? "Error! -cas and -modify-index must be used together"
        : RequireKey(arguments, _recurse.Value);

    protected override async Task ExecuteAsync(ConsulClient client, string key, CommandContext context)
    {
        var query = new QueryText().Add("at", Format(_at.Value)).AddIf(_recurse.Value, "recurse")
            .AddIf(_dryRun.Value, "dry-run").AddIf(_cas.Value, "cas", Format(_modifyIndex.Value));
        Reply reply = await client.PutAsync("/v1/kv-rollback/" + QueryText.EscapePath(key), query);
        KvRollbackResult result = Read(reply, static root => new KvRollbackResult
        {
            Index = root.Number("Index"),
            Changes = [.. root.Items("Changes").Select(ReadChange)],
        });
        foreach (KvRollbackChange change in result.Changes) context.Out.WriteLine(TerminalText.Escape($"{change.Action,-6}  {change.Key}"));
        int skipped = result.Changes.Count(static change => change.Action == KvRollbackChange.Skip);
        string summary = $"{result.Changes.Count - skipped} changed" + (skipped > 0 ? $", {skipped} skipped because of locks" : "");
        context.Out.WriteLine(_dryRun.Value
            ? $"Dry run: {summary}. To apply exactly these changes, replace -dry-run with -cas -modify-index={result.Index}"
            : $"Success! Rolled back to index {_at.Value}: {summary}");
        if (result.Changes.Count == 0 && !_recurse.Value && key.EndsWith('/'))
            context.Error.WriteLine($"To roll back the keys under {TerminalText.Escape(key)}, add -recurse");
    }

    private static KvRollbackChange ReadChange(JsonElement change) => new() { Key = change.Text("Key"), Action = change.Text("Action") };
}
