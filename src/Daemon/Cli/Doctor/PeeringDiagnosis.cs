using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Checks the cluster peerings, and the exports that reach no peer.</summary>
internal sealed class PeeringDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    private const string HealthPath = "/v1/operator/peering-health";

    /// <summary>Reports an outage, unless all areas are checked: they report it too, and most clusters have no peerings.</summary>
    public void MarkUnavailable(string reason)
    {
        if (diagnosis.IsNarrowed) diagnosis.MarkUnknown([Areas.Peering], reason);
    }

    /// <param name="agent">Null if the token may not read the agent.</param>
    public async Task RunAsync(AgentInfo? agent, bool hasLeader)
    {
        if (!hasLeader) MarkUnavailable("not checked without a leader");
        if (!hasLeader || !diagnosis.IsSelected(Areas.Peering)) return;
        bool isExpected = diagnosis.IsNarrowed || agent is { HasPeering: true };
        Reply reply = await client.GetAsync(HealthPath);
        if (reply.TryRead(static root => root.Items().Select(static item => new Peer(item)).ToArray(), out Peer[]? peers, out string error))
        {
            if (peers.Length == 0) return;
            diagnosis.MarkChecked(Areas.Peering);
            foreach (Peer peer in peers) Check(peer);
            await CheckExportsAsync(peers);
        }
        else if (isExpected && reply.Status != 404 && !RpcErrors.IsUnknownMethod(error))
        {
            // Otherwise, the agent or the leader is too old to have peerings.
            diagnosis.MarkUnknown([Areas.Peering], error, "peering:read");
        }
    }

    private void Check(Peer peer)
    {
        string subject = $"peering {peer.Name} is {peer.State}";
        string lastError = peer.LastError.Length == 0 ? "" : $"; last error at {peer.LastErrorTime}: {peer.LastError}";
        if (peer.NeedsNewToken)
        {
            bool suggestsDeletion = client.IsLocalDatacenter && peer.State == "TERMINATED";
            diagnosis.AddWarning(
                Areas.Peering, $"{subject}: {peer.Problem}{lastError}. Connect it with a new token, or delete it",
                suggestsDeletion ? remedies.FormatForAgent("peering delete", $"-name={ShellText.Quote(peer.Name)}") : "");
        }
        else if (peer.IsPaused)
        {
            string addressAdvice = peer.IsDialer ? "" : ". If this cluster has other addresses, give the peer a new token instead";
            diagnosis.AddWarning(
                Areas.Peering, $"{subject}: {peer.Problem}. Resume it only if that cluster no longer runs{addressAdvice}",
                client.IsLocalDatacenter ? remedies.FormatForAgent("peering resume", $"-name={ShellText.Quote(peer.Name)}") : "");
        }
        else if (peer.Problem.Length > 0)
        {
            diagnosis.AddWarning(Areas.Peering, $"{subject}: {peer.Problem}{lastError}", remedies.FormatCurl(HealthPath));
        }
        else if (peer.State == "PENDING")
        {
            diagnosis.AddNote(Areas.Peering, $"{subject}: no token has been used for it yet");
        }
        else
        {
            diagnosis.AddDetail(Areas.Peering, $"{subject}; services: {peer.Imported} imported, {peer.Exported} exported{lastError}");
        }

        foreach (string error in peer.ResourceErrors) diagnosis.AddWarning(Areas.Peering, $"peering {peer.Name} is incomplete: {error}");
        if (peer.IsThrottled)
            diagnosis.AddWarning(Areas.Peering, $"imports from {peer.Name} lag, because they exceed limits.peering_import_rate");
    }

    private async Task CheckExportsAsync(Peer[] peers)
    {
        // Lists the kind, because the agent logs an error for a read of a missing entry.
        Reply reply = await client.GetAsync("/v1/config/exported-services");
        bool isRead = reply.TryRead(
            root => root.Items().SelectMany(entry => FindIneffectiveExports(entry, peers)).ToArray(),
            out string[]? problems, out string error);
        if (!isRead) diagnosis.MarkUnknown([Areas.Peering], error, "mesh:read");
        if (reply.IsFilteredByAcls) diagnosis.MarkUnknown([Areas.Peering], "ACLs hide the exports from this token (requires mesh:read)");
        foreach (string problem in problems ?? [])
        {
            diagnosis.AddAdvisory(
                Areas.Peering, problem, remedies.FormatForDatacenter("config read", "-kind=exported-services -name=default"));
        }
    }

    private static IEnumerable<string> FindIneffectiveExports(JsonElement entry, Peer[] peers)
    {
        if (entry.Items("Services").Any(static service => service.Text("Name") == "consul"))
            yield return "the exported-services entry lists the service consul, which is never exported";
        string[] unknown =
        [
            .. entry.Items("Services").SelectMany(static service => service.Items("Consumers")).Select(static each => each.Text("Peer"))
                .Except(peers.Select(static peer => peer.Name)),
        ];
        if (unknown.Length > 0) yield return $"the exported-services entry names peerings that do not exist: {NameList.Format(unknown)}";
    }

    private sealed class Peer(JsonElement health)
    {
        public string Name { get; } = health.Text("Name");

        public string State { get; } = health.Text("State");

        public string Problem { get; } = health.Text("Problem");

        public bool NeedsNewToken { get; } = health.Flag("NeedsNewToken");

        public bool IsDialer { get; } = health.Flag("Dialer");

        public bool IsPaused { get; } = health.Flag("Paused");

        public bool IsThrottled { get; } = health.Flag("Throttled");

        public string[] ResourceErrors { get; } = [.. health.Items("ResourceErrors").Select(static error => error.Text())];

        public string LastError { get; } = health.Text("LastError");

        public string LastErrorTime { get; } = health.Text("LastErrorTime");

        public ulong Imported { get; } = health.Number("ImportedServices");

        public ulong Exported { get; } = health.Number("ExportedServices");
    }
}
