using System.Globalization;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Cli.ConfigEntries;

/// <summary><c>consul config delete</c></summary>
internal sealed class ConfigDeleteCommand : ConfigEntryCommand
{
    private readonly Flag<bool> _cas;
    private readonly Flag<ulong> _index;
    private readonly Flag<string> _file;

    public ConfigDeleteCommand()
        : base("delete")
    {
        _cas = Flags.Bool("cas", "Delete only if the entry's ModifyIndex equals -modify-index.");
        _index = Flags.UInt("modify-index", "The ModifyIndex of the stored entry, for -cas.");
        _file = Flags.String("filename", "An HCL or JSON file with the entry to delete, instead of -kind and -name.");
    }

    public override string Name => "config delete";

    public override string Synopsis => "Removes one config entry";

    protected override StrayArguments StrayArguments => StrayArguments.Reject;

    protected override string Usage => """
        Usage: consul-fast config delete [options] -kind KIND -name NAME
               consul-fast config delete [options] -filename FILE

          Deletes a configuration entry. Without -cas, succeeds even if the entry does
          not exist.

              $ consul-fast config delete -kind service-router -name shop
        """;

    protected override async Task<string?> PrepareAsync(CommandContext context)
    {
        if (_cas.Value && _index.Value == 0) return "Must specify a -modify-index greater than 0 with -cas";
        if (!_cas.Value && _index.Value != 0) return "Cannot specify -modify-index without -cas";
        if (_file.Value.Length == 0) return null;
        if (Kind.Length + EntryName.Length > 0) return "Cannot specify -filename with -kind or -name";
        (ReadOnlyMemory<byte> data, string? unread) =
            await TextInput.ReadArgumentAsync(_file.Value == "-" ? "-" : "@" + _file.Value, context);
        if (unread is not null) return "Failed to load data: " + unread;
        if (!EntryDecoder.TryParse(data, EntryAuthor.Person, out IConfigEntry? entry, out string error))
            return "Failed to decode config entry input: " + error;
        FromFile = entry;
        return null;
    }

    protected override async Task<int> CallAsync(ConsulClient client, CommandContext context)
    {
        QueryText query = new QueryText().AddIf(_cas.Value, "cas", _index.Value.ToString(CultureInfo.InvariantCulture));
        Reply reply = await client.DeleteAsync(EntryPath, query);
        if (reply.Error is { } error) return context.Fail($"Error deleting config entry {Entry}: {error}");
        if (_cas.Value && !reply.IsTrue) return context.Fail("Config entry not deleted: " + Entry);
        context.Out.WriteLine("Config entry deleted: " + Entry);
        return ExitCode.Success;
    }
}
