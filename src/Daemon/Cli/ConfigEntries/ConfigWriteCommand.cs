using System.Globalization;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Cli.ConfigEntries;

/// <summary><c>consul config write</c></summary>
internal sealed class ConfigWriteCommand : ClientCommand
{
    private readonly Flag<bool> _cas;
    private readonly Flag<ulong> _index;

    public ConfigWriteCommand()
        : base(ClientFlagSets.Client | ClientFlagSets.Server | ClientFlagSets.Namespace)
    {
        _cas = Flags.Bool("cas", "Write only if the entry's ModifyIndex equals -modify-index. With 0, the entry must not exist.");
        _index = Flags.UInt("modify-index", "The ModifyIndex of the stored entry, for -cas.");
    }

    public override string Name => "config write";

    public override string Synopsis => "Stores a config entry from a file";

    protected override string Usage => """
        Usage: consul-fast config write [options] FILE

          Creates a configuration entry, or replaces the entry with the same kind and
          name. FILE may be HCL or JSON. Use - to read from standard input.

              $ consul-fast config write web.hcl
        """;

    protected override string ConnectPrefix => "Error connect to Consul agent: ";

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments is not [var source])
            return context.Fail("Must provide exactly one positional argument to specify the config entry to write");
        (ReadOnlyMemory<byte> data, string? unread) =
            await TextInput.ReadArgumentAsync(source is "-" or ['@', ..] ? source : "@" + source, context);
        if (unread is not null) return context.Fail("Failed to load data: " + unread);
        if (!EntryDecoder.TryParse(data, EntryAuthor.Person, out IConfigEntry? entry, out string error))
            return context.Fail("Failed to decode config entry input: " + error);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        var query = new QueryText().AddIf(_cas.Value, "cas", _index.Value.ToString(CultureInfo.InvariantCulture));
        Reply reply = await client.PutAsync("/v1/config", query, new ByteArrayContent(ConfigEntryJson.Encode(entry)));
        string name = $"{entry.EntryKind}/{entry.Name}";
        if (reply.Error is { } rejection) return context.Fail($"Error writing config entry {name}: {rejection}");
        if (!reply.IsTrue) return context.Fail("Config entry not updated: " + name);
        context.Out.WriteLine("Config entry written: " + name);
        return ExitCode.Success;
    }
}
