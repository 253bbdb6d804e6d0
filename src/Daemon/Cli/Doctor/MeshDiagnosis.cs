using System.Net;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Finds the config entries with ineffective, risky, invalid or expiring settings, among those that the token can read.</summary>
internal sealed class MeshDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies, CertificateDiagnosis certificates)
{
    public async Task RunAsync()
    {
        if (diagnosis.IsSelected(Areas.Certificates)) await CheckCertificatesAsync();
        if (!diagnosis.IsSelected(Areas.Settings)) return;
        await CheckSkippedIntentionsAsync();
        foreach (string kind in ConfigEntryKinds.All)
        {
            Reply reply = await client.GetAsync("/v1/config/" + kind, new QueryText().Add("stale"));
            if (reply.TryRead(root => Diagnose(kind, root.Items()), out Finding[]? findings, out string error))
            {
                foreach (Finding finding in findings) diagnosis.Add(finding);
            }
            else if (reply.Status != (int)HttpStatusCode.NotFound && !ConfigEntryLevels.IsNewerKind(kind))
            {
                // Otherwise, the error only means that the agent or its servers are too old for this kind.
                string reason = RpcErrors.MentionsNoLeader(error) ? error : $"cannot list the {kind} config entries: {error}";
                diagnosis.MarkUnknown([Areas.Settings], reason);
                return;
            }
        }
    }

    /// <summary>A failed request has no finding of its own: older servers lack this kind, and other checks report an outage.</summary>
    private async Task CheckCertificatesAsync()
    {
        Reply reply = await client.GetAsync("/v1/config/" + ConfigEntryKinds.InlineCertificate, new QueryText().Add("stale"));
        _ = reply.TryRead(
            static root => root.Items().Select(static entry => (entry.Text("Name"), entry.Text("Certificate"))).ToArray(),
            out (string Name, string Pem)[]? entries, out _);
        foreach ((string name, string pem) in entries ?? [])
        {
            if (CertificateText.FindExpiry(pem) is { } expiry) certificates.CheckGateway(name, expiry);
        }
    }

    /// <summary>A failed request has no finding of its own, because <see cref="ServerDiagnosis"/> reports it.</summary>
    private async Task CheckSkippedIntentionsAsync()
    {
        Reply reply = await client.SurveyServersAsync();
        _ = reply.TryRead(
            static root => root.Items().SelectMany(static server => server.Field("Report").Items("SkippedIntentions"))
                .Select(static problem => problem.Text()).ToArray(),
            out string[]? problems, out _);
        string remedy = remedies.FormatForDatacenter("config write", "FILE");
        foreach (string problem in problems ?? [])
            diagnosis.AddCritical(Areas.Settings, $"{problem}. Fix the cause, and then write the entry", remedy);
    }

    private Finding[] Diagnose(string kind, IEnumerable<JsonElement> entries) => [.. entries.SelectMany(entry => Diagnose(kind, entry))];

    private IEnumerable<Finding> Diagnose(string kind, JsonElement entry)
    {
        string name = kind == ConfigEntryKinds.Mesh ? kind : entry.Text("Name");
        string remedy = remedies.FormatForDatacenter("config read", ShellText.Command($"-kind={kind} -name={name}"));
        IConfigEntry? decoded = Decode(entry);
        string? inactive = ConfigEntryLevels.IsNewerKind(kind) ? InactiveSettings.DescribeKind(kind, name)
            : decoded is null ? null : InactiveSettings.Describe(decoded);
        if (inactive is not null) yield return new Finding(Areas.Settings, Severity.Advisory, inactive, remedy);
        if (KeyServerTrust.Check(decoded) is { } unverified)
            yield return new Finding(Areas.Settings, Severity.Advisory, unverified, remedy);

        if (ProxySettingsRules.IsPermissive(decoded))
        {
            string risk = $"{kind} {name} sets MutualTLSMode to permissive, so transparent proxies accept plaintext without intentions";
            yield return new Finding(Areas.Settings, Severity.Advisory, risk, remedy);
        }

        if (EnvoyEntryRules.FindProblems(decoded).FirstOrDefault() is not { } problem) yield break;
        string effect = kind switch
        {
            ConfigEntryKinds.ServiceIntentions => "so the source is denied",
            ConfigEntryKinds.JwtProvider => "so intentions accept none of its tokens",
            _ => "so proxies omit or adjust it",
        };
        string message = $"{kind} {name} has a value that Envoy rejects, {effect}: {problem}";
        yield return new Finding(Areas.Settings, Severity.Warning, message, remedy);
    }

    /// <summary>Returns null for an entry that cannot be decoded, which happens only if another Consul version stores it.</summary>
    private static IConfigEntry? Decode(JsonElement entry) =>
        EntryDecoder.TryParse(Encoding.UTF8.GetBytes(entry.GetRawText()), EntryAuthor.Program, out IConfigEntry? decoded, out _)
            ? decoded : null;
}
