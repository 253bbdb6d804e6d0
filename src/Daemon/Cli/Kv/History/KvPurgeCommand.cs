using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary><c>consul kv purge</c>: discards the previous values of one key.</summary>
internal sealed class KvPurgeCommand : HistoryCommand
{
    public override string Name => "kv purge";

    public override string Synopsis => "Discards the previous values of a key";

    protected override string Usage => """
        Usage: consul-fast kv purge [options] KEY

          Permanently removes a key's previous values from its history and from change
          streams, in one datacenter. The current value stays, so overwrite or delete a
          leaked secret first. Snapshots and the Raft log still contain the values.
          Requires operator:write and key:write.
        """;

    protected override string? Validate(string[] arguments) => RequireKey(arguments, recurse: false);

    protected override async Task ExecuteAsync(ConsulClient client, string key, CommandContext context)
    {
        Reply reply = await client.DeleteAsync(GetHistoryPath(key), new QueryText());
        if (reply.Status == 405) throw new CommandException("Error! The agent does not support kv purge; upgrade it");
        bool hadVersions = Check(reply).IsTrue;
        if (IsJson)
        {
            context.Out.WriteLine(FormatJson(writer =>
            {
                writer.WriteString("Key", key);
                writer.WriteBoolean("HadVersions", hadVersions);
            }));
            return;
        }

        if (key.EndsWith('/')) context.Error.WriteLine("Warning: only the key with exactly this name is purged, not the keys below it.");
        string name = TerminalText.Escape(key);
        context.Out.WriteLine(hadVersions ? $"Success! Purged the previous values of: {name}"
            : $"The history has no previous values of: {name}\n"
                + "Check the key's spelling, and whether a history rule covers it. Any values in change streams were purged.");
    }
}
