using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.ConfigEntries;

/// <summary><c>consul config delete</c></summary>
internal sealed class ConfigDeleteCommand() : ConfigEntryCommand("delete")
{
    public override string Name => "config delete";

    public override string Synopsis => "Delete a centralized config entry";

    protected override string Usage => """
        Usage: consul-fast config delete [options] -kind KIND -name NAME

          Deletes a configuration entry. Succeeds even if the entry does not exist.

              $ consul-fast config delete -kind service-defaults -name web
        """;

    protected override async Task<int> CallAsync(ConsulClient client, CommandContext context)
    {
        Reply reply = await client.DeleteAsync(EntryPath, new QueryText());
        if (reply.Error is { } error) return context.Fail($"Error deleting config entry {Entry}: {error}");
        context.Out.WriteLine("Config entry deleted: " + Entry);
        return ExitCode.Success;
    }
}
