using System.Text.Json;
using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Peering;

/// <summary><c>consul peering read</c>: prints one peering.</summary>
internal sealed class PeeringReadCommand() : PeeringCommand(hasName: true, hasFormat: true)
{
    public override string Name => "peering read";

    public override string Synopsis => "Prints one peering's state";

    protected override string Usage => """
        Usage: consul-fast peering read [options] -name=NAME

          Prints a peering's state, the peer's addresses, and when the last messages were
          sent and received.

              $ consul-fast peering read -name=west
        """;

    protected override Task<int> RunAsync(ConsulClient client, CommandContext context) => PrintPeeringAsync(
        client, context, peering => IsJson ? FormatCompact(peering) : string.Join('\n', Describe(peering).Select(TerminalText.Escape)));

    private static IEnumerable<string> Describe(JsonElement peering)
    {
        JsonElement status = peering.Field("StreamStatus");
        yield return $"Name:         {peering.Text("Name")}";
        yield return $"ID:           {peering.Text("ID")}";
        yield return $"State:        {peering.Text("State")}";
        if (peering.Text("DeletedAt").Length > 0) yield return $"DeletedAt:    {FormatTime(peering, "DeletedAt")}";
        if (peering.Members("Meta").Any()) yield return "Meta:";
        foreach (JsonProperty pair in peering.Members("Meta")) yield return $"    {pair.Name}={pair.Value.Text()}";
        yield return "";
        yield return $"Peer ID:               {peering.Text("PeerID")}";
        yield return $"Peer Server Name:      {peering.Text("PeerServerName")}";
        yield return $"Peer CA Pems:          {peering.Items("PeerCAPems").Count()}";
        if (peering.Items("PeerServerAddresses").Any()) yield return "Peer Server Addresses:";
        yield return string.Concat(peering.Items("PeerServerAddresses").Select(static address => $"    {address.Text()}"));
        yield return $"Imported Services: {status.Items("ImportedServices").Count()}";
        yield return $"Exported Services: {status.Items("ExportedServices").Count()}";
        yield return "";
        yield return $"Last Heartbeat:    {FormatTime(status, "LastHeartbeat")}";
        yield return $"Last Send:         {FormatTime(status, "LastSend")}";
        yield return $"Last Receive:      {FormatTime(status, "LastReceive")}";
        yield return "";
        yield return $"Create Index: {peering.Number("CreateIndex")}";
        yield return $"Modify Index: {peering.Number("ModifyIndex")}";
        yield return "";
    }

    private static string FormatTime(JsonElement parent, string name) =>
        GoTime.TryParse(parent.Text(name), out GoTime time) ? AclText.Time(time) : "<nil>";
}
