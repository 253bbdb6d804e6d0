using System.Text.Json;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// The directory that <c>init</c> writes: <c>admin</c> stays with the operator, <c>hosts/NAME</c> goes to each host of any datacenter, and
/// <c>removed</c> holds the directories of former hosts. A cluster that was created without hosts has two join tokens instead.
/// </summary>
internal sealed partial class ClusterDirectory(string root)
{
    private const string TokenName = "management.token";

    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(10);

    public string Admin => Path.Combine(root, "admin");

    public string Hosts => Path.Combine(root, "hosts");

    public string Removed => Path.Combine(root, "removed");

    public string CaFile => Path.Combine(Admin, ClusterCa.CaName);

    public string TokenFile => Path.Combine(Admin, TokenName);

    /// <summary>The earlier management tokens, oldest first. An older snapshot knows only one of them.</summary>
    public string RetiredTokensFile => Path.Combine(Admin, "retired.tokens");

    public string EnvironmentFile => Path.Combine(Admin, "env.sh");

    public string ServerTokenFile => Path.Combine(root, "server.token");

    public string ClientTokenFile => Path.Combine(root, "client.token");

    private string ClusterFile => Path.Combine(Admin, "cluster.json");

    public string GetHostDirectory(string name) => Path.Combine(Hosts, name);

    /// <summary>Returns the settings for requests to a server, with the operator's credentials.</summary>
    /// <remarks>They verify the server's role, because a host with a client token can get a certificate for any unused address.</remarks>
    public ClientSettings CreateClientSettings(string address, string datacenter)
    {
        string certificate = Path.Combine(Admin, ClusterCa.OperatorCertificateName), key = Path.Combine(Admin, ClusterCa.OperatorKeyName);
        bool hasCertificate = File.Exists(certificate) && File.Exists(key);
        return new ClientSettings
        {
            Address = address,
            Ssl = true,
            CaFile = CaFile,
            TlsServerName = RoleNames.GetServer(datacenter),
            ClientCert = hasCertificate ? certificate : "",
            ClientKey = hasCertificate ? key : "",
            TokenFile = TokenFile,
            SecureConnectTimeout = s_connectTimeout,
        };
    }

    /// <summary>Adds the files in <c>admin</c> other than the certificates.</summary>
    public void AddAdminFiles(NewFiles files, ClusterDescription cluster, string managementToken)
    {
        files.Add(TokenFile, managementToken + "\n");
        files.Add(EnvironmentFile, FormatEnvironment(cluster.Primary));
        files.Add(ClusterFile, cluster.Format());
    }

    /// <summary>Adds a host's configuration and certificates.</summary>
    /// <exception cref="Pki.CertificateException">The CA cannot issue the certificates.</exception>
    public void AddHostFiles(NewFiles files, NewHost host, AgentConfigText config, ClusterCa ca, long days)
    {
        string directory = GetHostDirectory(host.Name);
        files.Add(Path.Combine(directory, HostDirectory.AgentFile), config.FormatAgent(host));
        if (config.Cluster.HasAudit)
            files.Add(Path.Combine(directory, HostDirectory.AuditFile), AgentConfigText.FormatAudit(config.GetDataDirectory(host)));
        ca.AddHostFiles(files, directory, new HostIdentity(host.Name, config.Datacenter, host.Address, host.IsServer), days);
    }

    /// <summary>Adds <c>bootstrap.hcl</c> for the voters among the hosts.</summary>
    public void AddBootstrapFiles(NewFiles files, IEnumerable<NewHost> hosts, string text)
    {
        foreach (NewHost voter in hosts.Where(static host => host.IsVoter))
            files.Add(Path.Combine(GetHostDirectory(voter.Name), HostDirectory.BootstrapFile), text);
    }

    /// <exception cref="CommandException">The file is missing or malformed.</exception>
    public ClusterDescription ReadCluster()
    {
        try
        {
            return JsonInput.TryParseWhole(TextFile.ReadUtf8(ClusterFile), out JsonElement cluster, out string error)
                ? ClusterDescription.Read(cluster) : throw new CommandException($"{ClusterFile}: {error}");
        }
        catch (UnexpectedShapeException ex)
        {
            throw new CommandException($"{ClusterFile}: {ex.Message}");
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CommandException(
                $"{GoErrors.File("open", ClusterFile, ex)}. Set -dir to the directory that \"consul-fast init\" created.");
        }
    }

    /// <summary>Returns the management token; empty if the operator stores it elsewhere.</summary>
    /// <exception cref="CommandException">The file cannot be read.</exception>
    public string ReadToken() => ReadOptional(TokenFile).Trim();

    /// <inheritdoc cref="ReadToken" path="/exception"/>
    public string[] ReadRetiredTokens() =>
        ReadOptional(RetiredTokensFile).Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>Retires the management token, and saves its successor.</summary>
    /// <exception cref="CommandException">A file cannot be written.</exception>
    public void ReplaceToken(string token)
    {
        var files = new NewFiles(replacesExisting: true);
        files.Add(RetiredTokensFile, string.Concat(ReadRetiredTokens().Append(ReadToken()).Distinct().Select(static each => each + "\n")));
        files.Add(TokenFile, token + "\n");
        files.Write();
    }

    /// <summary>
    /// Saves <c>cluster.json</c>. Lists the servers in <c>env.sh</c>, and points it at the first one unless the operator chose an address.
    /// </summary>
    /// <returns>Whether the address in <c>env.sh</c> has changed.</returns>
    /// <exception cref="CommandException">A file cannot be written.</exception>
    public bool SaveCluster(ClusterDescription cluster)
    {
        var files = new NewFiles(replacesExisting: true);
        string environment = ReadOptional(EnvironmentFile), updated = environment;
        foreach (string url in ReadCluster().Primary.Servers)
            updated = updated.Replace(FormatAddressLine(url), FormatAddressLine(cluster.Primary.Servers[0]), StringComparison.Ordinal);
        bool hasNewAddress = updated != environment;
        string first = FormatAddressLine(cluster.Primary.Servers[0]);
        // Earlier versions wrote no list.
        updated = ServersLines().Replace(updated, "")
            .Replace(first, first + FormatServersLines(cluster.Primary), StringComparison.Ordinal);
        // env.sh comes first: after an interruption, its address must still be one that cluster.json lists.
        if (updated != environment) files.Add(EnvironmentFile, updated);
        files.Add(ClusterFile, cluster.Format());
        files.Write();
        return hasNewAddress;
    }

    /// <summary>Moves a host's directory to <c>removed</c>, and returns its new path.</summary>
    /// <exception cref="CommandException">The directory cannot be moved.</exception>
    public string Retire(string location)
    {
        string first = Path.Combine(Removed, Path.GetFileName(location)), target = first;
        for (int number = 2; Path.Exists(target); number++) target = $"{first}.{number}";
        try
        {
            PlatformFiles.CreateDirectory(Removed, PlatformFiles.PrivateDirectory);
            Directory.Move(location, target);
            return target;
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CommandException($"Error moving {location} to {target}: {GoErrors.Reason(ex, location)}");
        }
    }

    /// <summary>Returns the content of a file; empty if it does not exist.</summary>
    /// <inheritdoc cref="ReadToken" path="/exception"/>
    public static string ReadOptional(string path)
    {
        try
        {
            return File.Exists(path) ? TextFile.Read(path) : "";
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CommandException(GoErrors.File("open", path, ex));
        }
    }

    private static string FormatAddressLine(string url) => $"export CONSUL_HTTP_ADDR={ShellText.Quote(url)}\n";

    private static string FormatServersLines(DatacenterDescription primary) =>
        $"export {ClientFlags.ServersVariable}={ShellText.Quote(string.Join(' ', primary.Servers))}\n"
        + $"export {ClientFlags.ServersNameVariable}={RoleNames.GetServer(primary.Name)}\n";

    [GeneratedRegex($@"^export ({ClientFlags.ServersVariable}|{ClientFlags.ServersNameVariable})=.*\n", RegexOptions.Multiline)]
    private static partial Regex ServersLines();

    private string FormatEnvironment(DatacenterDescription primary) => $$$"""
        # Points consul-fast at the cluster, with the management token. Load it into a shell with: . PATH/env.sh
        # Bash and Zsh locate this file wherever it is. Other shells use the path at which it was created.
        consul_admin=${BASH_SOURCE:-${ZSH_VERSION:+$0}}
        [ -n "$consul_admin" ] || consul_admin={{{ShellText.Quote(Path.GetFullPath(EnvironmentFile))}}}
        consul_admin=$(CDPATH='' cd -- "$(dirname -- "$consul_admin")" && pwd)

        {{{FormatAddressLine(primary.Servers[0]) + FormatServersLines(primary)}}}export CONSUL_CACERT="$consul_admin/{{{ClusterCa.CaName}}}"
        export CONSUL_HTTP_TOKEN="$(cat "$consul_admin/{{{TokenName}}}")"
        if [ -f "$consul_admin/{{{ClusterCa.OperatorCertificateName}}}" ] && [ -f "$consul_admin/{{{ClusterCa.OperatorKeyName}}}" ]; then
          export CONSUL_CLIENT_CERT="$consul_admin/{{{ClusterCa.OperatorCertificateName}}}"
          export CONSUL_CLIENT_KEY="$consul_admin/{{{ClusterCa.OperatorKeyName}}}"
        fi
        unset CONSUL_HTTP_TOKEN_FILE consul_admin

        """;
}
