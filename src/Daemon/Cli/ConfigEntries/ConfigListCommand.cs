using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Cli.ConfigEntries;

/// <summary><c>consul config list</c></summary>
internal sealed class ConfigListCommand : ConfigEntryCommand
{
    private readonly Flag<string> _filter;

    public ConfigListCommand()
        : base("list", needsName: false) =>
        _filter = Flags.String("filter", "Filter entries by this expression, such as 'Meta.team == shop'.");

    public override string Name => "config list";

    public override string Synopsis => "Prints the names of one kind's config entries";

    protected override StrayArguments StrayArguments => StrayArguments.Warn;

    protected override string Usage => """
        Usage: consul-fast config list [options] -kind KIND

          Lists the names of all configuration entries of a kind.

              $ consul-fast config list -kind service-defaults
        """;

    protected override async Task<int> CallAsync(ConsulClient client, CommandContext context)
    {
        QueryText query = new QueryText().AddIf(_filter.Value.Length > 0, "filter", _filter.Value);
        Reply reply = await client.GetAsync($"{Path}/{QueryText.EscapePath(Kind)}", query);
        if (!reply.TryRead(static entries => entries.Items().Select(GetName).ToList(), out List<string>? names, out string error))
            return context.Fail($"Error listing config entries for kind {GoText.Quote(Kind)}: {error}");
        foreach (string name in names) context.Out.WriteLine(TerminalText.Escape(name));
        if (names.Count == 0) AclHint.Write(context, reply, Kind == ConfigEntryKinds.ServiceIntentions ? "intention:read" : "service:read");
        return ExitCode.Success;
    }

    /// <summary>Returns the entry's name. The mesh config entry has no Name field, so its kind is used.</summary>
    private static string GetName(JsonElement entry) =>
        entry.Text("Kind") == ConfigEntryKinds.Mesh ? ConfigEntryKinds.Mesh : entry.Text("Name");
}
