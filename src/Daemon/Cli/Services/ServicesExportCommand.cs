using System.Globalization;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.ConfigEntries;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Cli.Services;

/// <summary><c>consul services export</c>: adds consumers of a service to the <c>exported-services</c> entry.</summary>
internal sealed class ServicesExportCommand : ClientCommand
{
    private const string Kind = ConfigEntryKinds.ExportedServices;
    private const string EntryName = "default";

    private readonly Flag<string> _name;
    private readonly Flag<string> _peers;
    private readonly Flag<string> _partitions;

    public ServicesExportCommand()
        : base(ClientFlagSets.Namespace)
    {
        _name = Flags.String("name", "The name of the service, or * for all services. Required.");
        _peers = Flags.String("consumer-peers", "Comma-separated `names` of the peerings that may import the service. Required.");
        _partitions = Flags.String("consumer-partitions", "Not supported (Consul Enterprise only).");
    }

    public override string Name => "services export";

    public override string Synopsis => "Exports a service to cluster peers";

    protected override string Usage => """
        Usage: consul-fast services export [options] -name=NAME -consumer-peers=PEERS

          Lets cluster peers import a service, by adding them to the exported-services
          config entry. To stop an export, edit that entry with "consul-fast config".

              $ consul-fast services export -name=web -consumer-peers=west
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } tooMany) return context.Fail(tooMany);
        if (_name.Value.Length == 0) return context.Fail("Missing the required -name flag");
        if (_partitions.Value.Length > 0) return context.Fail($"Invalid -consumer-partitions: {Unsupported.Partitions}");
        if (_peers.Value.Length == 0) return context.Fail("Missing the required -consumer-peers or -consumer-partitions flag");
        string[] peers = _peers.Value.Split(',', StringSplitOptions.TrimEntries);
        if (peers.Contains("")) return context.Fail($"Invalid -consumer-peers {GoText.Quote(_peers.Value)}: a name is empty");
        if (_name.Value == "consul") return context.Fail("The service \"consul\" cannot be exported: peers never receive it");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        if (await ExportAsync(client, peers) is { } error) return context.Fail(error);
        foreach (string invalid in peers.Select(PeeringNames.Check).OfType<string>())
            context.Error.WriteLine($"Warning: this export has no effect: {invalid}");
        context.Out.WriteLine($"Successfully exported service {GoText.Quote(_name.Value)} to cluster peers {GoText.Quote(_peers.Value)}");
        return ExitCode.Success;
    }

    private async Task<string?> ExportAsync(ConsulClient client, string[] peers)
    {
        Reply stored = await client.GetAsync($"/v1/config/{Kind}/{EntryName}");
        var missing = new ExportedServicesConfigEntry { Kind = Kind, Name = EntryName };
        if (StoredEntry.Read(stored, missing, out string unread) is not { } entry)
            return $"Error reading config entry {Kind}/{EntryName}: {unread}";
        List<ExportedService> services = [.. entry.Services ?? []];
        int at = services.FindIndex(service => service.Name == _name.Value);
        if (at < 0) services.Add(AddConsumers(new ExportedService { Name = _name.Value }, peers));
        else services[at] = AddConsumers(services[at], peers);
        using var body = new ByteArrayContent(ConfigEntryJson.Encode(entry with { Services = services }));
        QueryText unchanged = new QueryText().Add("cas", entry.ModifyIndex.ToString(CultureInfo.InvariantCulture));
        Reply written = await client.PutAsync("/v1/config", unchanged, body);
        if (written.Error is { } rejection) return $"Error writing config entry: {rejection}";
        return written.IsTrue ? null : "Config entry was changed during update. Please try again";
    }

    private static ExportedService AddConsumers(ExportedService service, string[] peers) => service with
    {
        Consumers = [.. (service.Consumers ?? []).Union(peers.Select(static peer => new ServiceConsumer { Peer = peer }))],
    };
}
