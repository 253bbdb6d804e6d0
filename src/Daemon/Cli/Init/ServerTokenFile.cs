using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// The file <c>server.token</c> of a cluster whose servers have no directories. Methods throw <see cref="CommandException"/> or
/// <see cref="CertificateException"/> if a file is unusable.
/// </summary>
internal sealed class ServerTokenFile(ClusterDirectory directory, TextWriter output)
{
    /// <summary>Creates a token that only joins.</summary>
    public static JoinToken Create(DatacenterDescription datacenter, ClusterCa ca, string gossipKey) => new()
    {
        Datacenter = datacenter.Name,
        Issuer = CreateIssuer(ca),
        GossipKey = gossipKey,
        DnsNames = [.. datacenter.DnsNames],
    };

    /// <summary>Writes a token that only joins, with the current gossip key. Call only if the datacenter has a leader.</summary>
    public void Sync(DatacenterDescription primary, string gossipKey)
    {
        if (Read() is { } token && Issuer.Parse(token.Issuer, directory.ServerTokenFile).History.Version
            == ClusterCa.ReadKnownCas(directory.Admin).Version)
        {
            Save(WithoutSecrets(token) with { GossipKey = gossipKey, DnsNames = [.. primary.DnsNames] });
            return;
        }

        using var ca = ClusterCa.Read(directory.Admin);
        Save(Create(primary, ca, gossipKey));
    }

    /// <summary>Makes an existing token one that only joins. Call only if the datacenter has a leader.</summary>
    public void RemoveSecrets()
    {
        if (Read() is { } token) Save(WithoutSecrets(token));
    }

    /// <summary>Needs no leader, so it cannot replace a missing file, whose gossip key it does not know.</summary>
    public void ReplaceIssuer(ClusterCa ca)
    {
        if (Read() is { } token) Save(token with { Issuer = CreateIssuer(ca) });
        else output.WriteLine($"{directory.ServerTokenFile} is missing. New servers need the one that \"consul-fast init sync\" creates.");
    }

    private static string CreateIssuer(ClusterCa ca) => ca.CreateIssuer("in the server token").ToPem();

    private static JoinToken WithoutSecrets(JoinToken token) => token with { ManagementSecret = "", JoinSecret = "" };

    private JoinToken? Read()
    {
        try
        {
            return ClusterDirectory.ReadOptional(directory.ServerTokenFile) is { Length: > 0 } text
                ? JoinTokenText.Parse(text, directory.ServerTokenFile) : null;
        }
        catch (ConfigException ex)
        {
            throw new CommandException($"{ex.Message}. To replace the file, delete it and run \"consul-fast init sync\".");
        }
    }

    private void Save(JoinToken token)
    {
        string text = JoinTokenText.Format(token) + "\n";
        if (text == ClusterDirectory.ReadOptional(directory.ServerTokenFile)) return;
        CredentialFile.ReplaceAll(new CredentialFile(directory.ServerTokenFile, text));
        output.WriteLine($"Replaced {directory.ServerTokenFile}. Deploy it to the servers for their next start, and destroy the old one.");
    }
}
