using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Cli.ConfigEntries;

/// <summary><c>consul config read</c></summary>
internal sealed class ConfigReadCommand() : ConfigEntryCommand("read")
{
    private const string Settings = "Config";

    public override string Name => "config read";

    public override string Synopsis => "Prints one config entry as JSON";

    protected override StrayArguments StrayArguments => StrayArguments.Warn;

    protected override string Usage => """
        Usage: consul-fast config read [options] -kind KIND -name NAME

          Prints a configuration entry as JSON that "consul-fast config write" accepts.

              $ consul-fast config read -kind service-router -name shop
        """;

    protected override async Task<int> CallAsync(ConsulClient client, CommandContext context)
    {
        string? error = ConfigEntryRules.Create(Kind, EntryName) is null ? ConfigEntryRules.InvalidKind(Kind) : null;
        string? text = null;
        if (error is null && !(await client.GetAsync(EntryPath)).TryRead(Shown, out text, out string problem)) error = problem;
        if (error is not null) return context.Fail($"Error reading config entry {Entry}: {error}");
        context.Out.WriteLine(text);
        return ExitCode.Success;
    }

    /// <summary>
    /// Formats the entry as indented JSON. Moves the proxy <c>Config</c> field to where Consul's CLI prints it, because scripts compare the
    /// output.
    /// </summary>
    private static string Shown(JsonElement entry)
    {
        List<JsonProperty> members = entry.Members().Any() ? [.. entry.EnumerateObject()] : [];
        int settings = members.FindIndex(static member => member.Name == Settings);
        if (settings >= 0)
        {
            JsonProperty moved = members[settings];
            members.RemoveAt(settings);
            int before = members.FindIndex(static member => member.Name == "TransparentProxy");
            if (moved.Value.ValueKind != JsonValueKind.Null) members.Insert(before + 1, moved);
        }

        return CliJson.Text(writer =>
        {
            writer.WriteStartObject();
            foreach (JsonProperty member in members) member.WriteTo(writer);
            writer.WriteEndObject();
        });
    }
}
