namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Reports the protections that are disabled on the queried agent. These findings are advisories, because a cluster works without them.
/// </summary>
internal sealed class SecurityDiagnosis(Diagnosis diagnosis, Remedies remedies)
{
    public void Run(AgentInfo agent)
    {
        diagnosis.MarkChecked(Areas.Acls);
        CheckTls(agent);
        if (!agent.HasGossipKey)
        {
            diagnosis.AddAdvisory(
                Areas.GossipKeys, $"gossip is not encrypted on {agent.Node}, so any host can join. Set encrypt to one key on all agents",
                remedies.FormatLocal("keygen"));
        }
        else if (!agent.RequiresGossipEncryption)
        {
            diagnosis.AddAdvisory(
                Areas.GossipKeys,
                $"{agent.Node} allows unencrypted gossip. Enable encrypt_verify_outgoing on all agents, and then encrypt_verify_incoming");
        }

        if (!agent.HasAcls)
            diagnosis.AddAdvisory(Areas.Acls, $"ACLs are disabled on {agent.Node}, so any caller can change any data. Set acl.enabled");
        else if (!agent.DeniesByDefault)
            diagnosis.AddAdvisory(Areas.Acls, $"{agent.Node} allows requests that match no rule. Set acl.default_policy to \"deny\"");
    }

    private void CheckTls(AgentInfo agent)
    {
        if (!agent.VerifiesOutgoing && !agent.VerifiesServerHostname && !agent.RenewsCertificate)
        {
            diagnosis.AddAdvisory(
                Areas.Certificates,
                $"{agent.Node} does not use TLS for RPCs, so tokens and data are sent in plaintext. "
                + "Set ca_file, cert_file, key_file, verify_incoming, verify_outgoing and verify_server_hostname");
            return;
        }

        if (agent.IsServer && !agent.VerifiesIncoming)
            diagnosis.AddAdvisory(Areas.Certificates, $"{agent.Node} accepts RPCs without a client certificate. Set verify_incoming");
        if (!agent.VerifiesServerHostname && !agent.RenewsCertificate)
        {
            diagnosis.AddAdvisory(
                Areas.Certificates,
                $"{agent.Node} accepts any agent's certificate as a server certificate. Set verify_server_hostname");
        }
    }
}
