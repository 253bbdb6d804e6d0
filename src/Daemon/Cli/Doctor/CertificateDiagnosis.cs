using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Checks the certificates and CAs of all live agents. Agents advertise them in gossip, which works even when TLS does not.
/// <see cref="ExpiryKind"/> has the thresholds and remedies.
/// </summary>
internal sealed class CertificateDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    private readonly long _now = client.Now.ToUnixTimeSeconds();
    private readonly HashSet<string> _checkedIds = new(StringComparer.Ordinal);

    private string ManualRemedy => remedies.FormatLocal($"{ExpiryKind.ManualCertificate.Remedy} CERTIFICATE");

    /// <param name="agent">Null if the token may not read the agent.</param>
    public async Task RunAsync(AgentInfo? agent)
    {
        if (!diagnosis.IsSelected(Areas.Certificates)) return;
        (GossipMember[] lan, string? error) = await client.ListLanAsync();
        // The pool always contains the agent itself, so an empty list means that ACLs hid it.
        if (error is not null) diagnosis.MarkUnknown([Areas.Certificates], error, "node:read");
        else if (lan.Length == 0) diagnosis.MarkUnknown([Areas.Certificates], "ACLs hide the agents from this token (requires node:read)");
        // The LAN pool notices much sooner that a local server has failed.
        string? local = lan.FirstOrDefault()?.Datacenter;
        IEnumerable<GossipMember> remote = (await client.ListWanAsync()).Members.Where(each => each.Datacenter != local);
        GossipMember[] all = [.. lan, .. remote, .. agent is null ? [] : new[] { agent.Member }];
        Holder[] holders =
        [
            .. from member in all.Where(static each => each.IsAlive).DistinctBy(static each => each.Id)
               where member.Certificate is not null
               orderby member.IsServer descending
               select new Holder(member, member.Certificate!.Value, member.IsServer || member.Id == agent?.Member.Id),
        ];
        _checkedIds.UnionWith(holders.Select(static each => each.Member.Id));
        foreach (IGrouping<long, Holder> sameExpiry in holders.GroupBy(static each => each.Tag.CaExpiry).OrderBy(static each => each.Key))
            CheckCa(sameExpiry.Key, [.. sameExpiry]);
        // Renewal cannot help under an expired CA, and rotating the CA replaces the certificates too.
        Holder[] renewable = [.. holders.Where(each => each.Tag.CaExpiry == 0 || each.Tag.CaExpiry > _now)];
        foreach (Holder holder in renewable) CheckCertificate(holder);
        foreach (Holder holder in holders.Where(static each => each.Tag.HasMoved)) ReportMove(holder.Member);
        foreach (IGrouping<string, Holder> servers in holders.Where(static each => each.Member.IsServer && each.Tag.CaId.Length > 0)
            .GroupBy(static each => each.Member.Datacenter))
        {
            CompareCas([.. servers]);
        }

        ReportRotation([.. holders.Select(static each => each.Member).Where(static member => member.IsRotatingCa)]);
    }

    /// <summary>Returns whether the certificate of the agent with this node ID has been checked.</summary>
    public bool HasChecked(string id) => _checkedIds.Contains(id);

    /// <summary>Checks a certificate that its agent does not advertise in gossip, and that the operator renews.</summary>
    /// <param name="expiry">In seconds since the Unix epoch.</param>
    public void CheckUnadvertised(string id, string node, long expiry)
    {
        if (_checkedIds.Add(id)) CheckManual(node, expiry, isEssential: true);
    }

    /// <summary>Checks the client certificate that <c>doctor</c> itself presents.</summary>
    /// <param name="isNeeded">Whether the agent requires the certificate, or may do so.</param>
    public void CheckOwn(bool isNeeded)
    {
        if (client.Certificate is not ({ } certificate, { } file)) return;
        long start = Validity.GetStart(certificate).ToUnixTimeSeconds(), expiry = Validity.GetExpiry(certificate).ToUnixTimeSeconds();
        if (start <= _now && !IsDue(ExpiryKind.OperatorCertificate, expiry)) return;
        bool isFromInit = certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false) == ClusterCa.OperatorName;
        string remedy = isFromInit
            ? ExpiryKind.OperatorCertificate.Remedy : $"{ExpiryKind.ManualCertificate.Remedy} {ShellText.Quote(file)}";
        string state = start > _now ? $"is not valid before {FormatTime(start)}" : DescribeExpiry(expiry);
        Severity severity = !isNeeded ? Severity.Advisory : start > _now || expiry <= _now ? Severity.Cause : Severity.Warning;
        diagnosis.Add(new Finding(Areas.Certificates, severity, $"your client certificate {file} {state}", remedies.FormatLocal(remedy)));
    }

    /// <summary>Checks the certificate of an <c>inline-certificate</c> config entry.</summary>
    public void CheckGateway(string name, DateTimeOffset end)
    {
        long expiry = end.ToUnixTimeSeconds();
        if (!IsDue(ExpiryKind.GatewayCertificate, expiry)) return;
        diagnosis.Add(new Finding(
            Areas.Certificates, expiry <= _now ? Severity.Critical : Severity.Warning,
            $"inline-certificate {name} {DescribeExpiry(expiry)}",
            remedies.FormatForDatacenter(ExpiryKind.GatewayCertificate.Remedy, "FILE")));
    }

    private bool IsDue(ExpiryKind kind, long expiry) => expiry <= _now + kind.Notice.TotalSeconds;

    private string DescribeExpiry(long expiry) => $"{(expiry <= _now ? "expired" : "expires")} at {FormatTime(expiry)}";

    private void CheckCa(long expiry, Holder[] holders)
    {
        if (expiry == 0 || !IsDue(ExpiryKind.AgentCa, expiry)) return;
        string subject = $"the CA of {NameList.Format([.. holders.Select(static each => each.Member.Name)])}";
        const string Fix = "Rotate it; if the cluster was not created by init, do that in your own PKI";
        string remedy = remedies.FormatLocal(ExpiryKind.AgentCa.Remedy);
        if (expiry > _now) diagnosis.AddWarning(Areas.Certificates, $"{subject} expires at {FormatTime(expiry)}. {Fix}", remedy);
        else AddInvalid($"{subject} expired at {FormatTime(expiry)}, so new TLS connections fail. {Fix}", remedy, holders[0].IsEssential);
    }

    private void CheckCertificate(Holder holder)
    {
        (string node, CertificateTag tag) = (holder.Member.Name, holder.Tag);
        if (tag.Start > _now)
        {
            ReportNotValidYet(holder);
            return;
        }

        if (tag.RenewalDue == 0)
        {
            CheckManual(node, tag.Expiry, holder.IsEssential);
            return;
        }

        if (tag.Expiry > _now && tag.RenewalDue >= _now) return;
        string advice = holder.Member.IsServer ? "Its log has the reason" : $"Watch the log on {node} for the reason";
        string remedy = holder.Member.IsServer ? FormatRenewal(holder.Member)
            : holder.IsEssential ? remedies.FormatForAgent("monitor") : remedies.FormatLocal("monitor");
        string expiry = FormatTime(tag.Expiry);
        if (tag.Expiry <= _now)
        {
            AddInvalid($"the certificate of {node} expired at {expiry} and was not renewed. {advice}", remedy, holder.IsEssential);
        }
        else
        {
            diagnosis.AddWarning(
                Areas.Certificates,
                $"the certificate of {node} should have renewed itself by {FormatTime(tag.RenewalDue)}, and expires at {expiry}. {advice}",
                remedy);
        }
    }

    /// <summary>A server cannot replace its certificate if its issuer is not valid yet either.</summary>
    private void ReportNotValidYet(Holder holder)
    {
        (string fix, string remedy) = holder switch
        {
            { Tag.RenewalDue: 0 } => ("Correct the clocks, and replace it", ManualRemedy),
            { Member.IsServer: true } => ("Correct the clocks, and renew it if it stays invalid", FormatRenewal(holder.Member)),
            _ => ("It is replaced once all clocks are correct", Remedies.SyncClock),
        };
        string problem = $"the certificate of {holder.Member.Name} is not valid before {FormatTime(holder.Tag.Start)}";
        AddInvalid($"{problem}, so a clock is or was wrong. {fix}", remedy, holder.IsEssential);
    }

    private void CheckManual(string node, long expiry, bool isEssential)
    {
        if (!IsDue(ExpiryKind.ManualCertificate, expiry)) return;
        string remedy = ManualRemedy;
        if (expiry <= _now) AddInvalid($"the certificate of {node} expired at {FormatTime(expiry)}", remedy, isEssential);
        else diagnosis.AddWarning(Areas.Certificates, $"the certificate of {node} expires at {FormatTime(expiry)}", remedy);
    }

    /// <summary>Finds the self-renewing servers of a datacenter that missed a CA rotation. On a tie, the newer CA is current.</summary>
    private void CompareCas(Holder[] servers)
    {
        string current = servers.GroupBy(static each => each.Tag.CaId)
            .MaxBy(static sameCa => (sameCa.Count(), sameCa.Max(static each => each.Tag.CaExpiry)))!.Key;
        foreach (Holder server in servers.Where(each => each.Tag.CaId != current && each.Tag.RenewalDue != 0))
        {
            diagnosis.AddWarning(
                Areas.Certificates,
                $"the certificate of {server.Member.Name} is from another CA than those of the other servers. "
                + "Finish the CA rotation if one is in progress; otherwise renew the certificate, or start a server that has a join token "
                + "with the current server.token",
                FormatRenewal(server.Member));
        }
    }

    private void ReportMove(GossipMember member) => diagnosis.AddWarning(
        Areas.Certificates,
        $"the certificate of {member.Name} lacks its address, so HTTPS clients reject it. Create new files, and copy them to the host",
        remedies.FormatLocal(ShellText.Command($"init renew -address={member.Address} {member.Node}")));

    private void ReportRotation(GossipMember[] servers)
    {
        if (servers.Length == 0) return;
        string names = NameList.Format([.. servers.Select(static server => server.Name)]);
        diagnosis.AddWarning(
            Areas.Certificates,
            $"a CA rotation is not finished, so the previous CA is still trusted by {names}. Finish it once all HTTPS clients have "
            + "certificates from the new CA. If it has finished for the other servers, run \"init renew NAME\" instead",
            remedies.FormatLocal("init rotate-ca -finish"));
    }

    private void AddInvalid(string message, string remedy, bool isCause) =>
        diagnosis.Add(new Finding(Areas.Certificates, isCause ? Severity.Cause : Severity.Critical, message, remedy));

    private string FormatRenewal(GossipMember server) =>
        remedies.FormatLocal($"{ExpiryKind.AgentCertificate.Remedy} {ShellText.Quote(server.Node)}");

    private static string FormatTime(long seconds) =>
        DateTimeOffset.FromUnixTimeSeconds(seconds).ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);

    /// <param name="IsEssential">Whether the other checks depend on this agent: it is a server or the queried agent.</param>
    private sealed record Holder(GossipMember Member, CertificateTag Tag, bool IsEssential);
}
