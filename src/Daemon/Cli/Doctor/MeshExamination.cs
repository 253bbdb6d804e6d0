using System.Net;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Finds the config entries with settings that have no effect, among the entries that the token can read.</summary>
internal sealed class MeshExamination(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    public async Task RunAsync()
    {
        if (!diagnosis.IsSelected(Areas.Settings)) return;
        foreach (string kind in ConfigEntryKinds.All)
        {
            Reply reply = await client.GetAsync("/v1/config/" + kind, new QueryText().Add("stale"));
            if (reply.TryRead(root => Examine(kind, root.Items()), out Finding[]? findings, out string error))
            {
                foreach (Finding finding in findings) diagnosis.Add(finding);
            }
            else if (reply.Status != (int)HttpStatusCode.NotFound && !ConfigEntryLevels.IsNewerKind(kind))
            {
                // Otherwise, the error only means that the agent or its servers are too old for this kind.
                diagnosis.MarkUnknown([Areas.Settings], $"cannot list the {kind} config entries: {error}");
                return;
            }
        }
    }

    private Finding[] Examine(string kind, IEnumerable<JsonElement> entries) =>
        [.. entries.Select(entry => Examine(kind, entry)).OfType<Finding>()];

    private Finding? Examine(string kind, JsonElement entry)
    {
        string name = kind == ConfigEntryKinds.Mesh ? kind : entry.Text("Name");
        if ((ConfigEntryLevels.IsNewerKind(kind) ? InactiveSettings.DescribeKind(kind, name) : Describe(entry)) is not { } message)
            return null;
        return new Finding(
            Areas.Settings, Severity.Advisory, message,
            remedies.FormatForDatacenter("config read", ShellText.Command($"-kind={kind} -name={name}")));
    }

    /// <summary>Returns null for an entry that cannot be decoded, which happens only if another Consul version stores it.</summary>
    private static string? Describe(JsonElement entry) =>
        FileSource.TryParseRaw(Encoding.UTF8.GetBytes(entry.GetRawText()), out ConfigObject? written, out _)
        && EntryDecoder.TryDecode(written, out IConfigEntry? decoded, out _)
            ? InactiveSettings.Describe(decoded) : null;
}
