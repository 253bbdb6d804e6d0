using System.Net;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent.Certificates.Renewal;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;
using Consul.Fast.Storage.Import;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates.Joining;

/// <summary>
/// Persists the <see cref="JoinState"/>, which binds a data directory to its cluster. Only <see cref="ConfigFileQueue"/> may change the
/// store. A restart writes nothing. Methods throw <see cref="CertificateException"/> if a file or a token is unusable.
/// </summary>
internal sealed class JoinStore
{
    private const string UseEmptyDirectory = "To join the token's cluster, give the agent an empty data directory";

    private readonly AgentConfig _config;
    private volatile JoinState _state;

    /// <summary>Reads the state without writing.</summary>
    public JoinStore(AgentConfig config)
    {
        (_config, JoinToken token) = (config, config.Acl.JoinToken!);
        if (JoinTokenRules.CheckNodeName(config.Node.Name) is { } invalid) throw new CertificateException($"{invalid}; set node_name");
        JoinState? stored = Read();
        if (stored is null && (Path.Exists(KeyringPaths.GetDirectory(config)) || ServerHasData()))
            throw new CertificateException($"data_dir has been used without a join token. {UseEmptyDirectory}");

        // A client that has never joined is not bound yet, so that a wrong token can be corrected.
        _state = stored is { Certificate.Length: > 0 } ? stored : (stored ?? new JoinState()) with { Datacenter = token.Datacenter };
        if (_state.Datacenter != token.Datacenter)
            throw new CertificateException($"data_dir belongs to datacenter {_state.Datacenter}. {UseEmptyDirectory}");
        if (_state.Certificate.Length > 0 && _state.Issuer.Length > 0 != token.IsForServer)
            throw new CertificateException($"data_dir was not created with a {token.Kind} token. To change the role, empty it");
        if (token.IsForServer) _ = SelectIssuer(token);

        bool ServerHasData() => Path.Exists(DataLayout.StandardDirectory(config.Node.DataDir));
    }

    public JoinState State => _state;

    private string FilePath => JoinTokenSettings.GetStatePath(_config);

    /// <summary>Returns why the agent could not start with its token and its data directory, or null.</summary>
    public static string? Check(AgentConfig config)
    {
        try
        {
            _ = new JoinStore(config);
            return null;
        }
        catch (CertificateException ex)
        {
            return $"{JoinTokenSettings.Key}: {ex.Message}";
        }
    }

    /// <summary>Opens the store that renews the certificate. Call only once the state has one.</summary>
    /// <exception cref="ConfigException">The credentials are unusable, or the directory cannot be written.</exception>
    public CredentialStore OpenCredentials(AgentConfig config, ILogger logger) => new(config, logger, _ =>
    {
        JoinState state = _state;
        return new ConfiguredTexts(state.Cas, state.Certificate, state.Key, config.Server.Enabled ? state.Issuer : null);
    });

    /// <summary>Stores the secrets that the agent generates itself, unless it has them for its name.</summary>
    public void PrepareSecrets()
    {
        if (_state.NextNode == _config.Node.Name) return;
        Save(_state with { NextNode = _config.Node.Name, NextToken = CreateSecret(), RecoveryToken = CreateSecret() });
    }

    /// <summary>Stores a server token's issuer, if it is later than the stored one.</summary>
    public void AdoptIssuer(JoinToken token)
    {
        if (SelectIssuer(token).ToPem() is var issuer && issuer != _state.Issuer) Save(_state with { Issuer = issuer });
    }

    /// <summary>Issues a server's certificate, unless the stored one has the right names.</summary>
    public void CertifyServer(JoinToken token, DateTimeOffset now, ILogger logger)
    {
        (string node, IPAddress address) = (_config.Node.Name, _config.Addresses.AdvertiseLan);
        CertificateNaming naming =
            JoinCertificates.CreateNaming(RoleNames.GetServer(token.Datacenter), node, address, token.DnsNames ?? []);
        bool isNew = _state.Certificate.Length == 0;
        string[] names = isNew ? [] : CertificateNaming.ReadNames(CertificateChains.Parse(_state.Certificate, FilePath)[0]).DnsNames;
        if (_state.Address == address.ToString() && names.SequenceEqual(naming.DnsNames)) return;

        // The operator may have sent this server a later issuer than any token has.
        Issuer issuer = isNew ? SelectIssuer(token) : OpenCredentials(_config, logger).Current.Issuer!;
        using var key = SigningKey.Create();
        Save(_state with
        {
            Node = node,
            Address = address.ToString(),
            AgentToken = _state.Node == node ? _state.AgentToken : "",
            GossipKeys = _state.GossipKeys ?? [token.GossipKey],
            Cas = CertificateChains.ToPem(issuer.History.Apply(issuer.History.Cas)),
            Certificate = issuer.Certify(naming, key.PublicKey, now, _config.AutoRenew!.Lifetime),
            Key = key.Export(),
            Issuer = issuer.ToPem(),
        });
    }

    /// <summary>Stores the result of a join.</summary>
    public void SaveJoin(HostJoinResult result)
    {
        HostJoinReply reply = result.Reply;
        JoinState state = _state with { DnsToken = reply.DnsSecret, GossipKeys = reply.GossipKeys };
        if (reply.UsesNewSecret) state = state with { AgentToken = state.NextToken, NextToken = CreateSecret() };
        Save(_config.Server.Enabled ? state : state with
        {
            Node = _config.Node.Name,
            Address = _config.Addresses.AdvertiseLan.ToString(),
            PrimaryDatacenter = reply.PrimaryDatacenter,

            // The API version of a later release must not prevent this agent's start.
            ApiVersion = ApiVersion.Find(reply.ApiVersion)?.Name ?? "",
            Cas = CertificateChains.ToPem(result.Cas),
            Certificate = reply.Certificate,
            Key = result.Key,
        });
    }

    public Keyring GetKeyring()
    {
        GossipKey[] keys = [.. (_state.GossipKeys ?? []).Select(static text => KeyringFile.Decode(text, out _)).OfType<GossipKey>()];
        return keys.Length > 0 ? new Keyring(keys) : throw new CertificateException($"{FilePath} has no valid gossip key");
    }

    public void CreateMissingKeyrings()
    {
        string[] paths = _config.Server.Enabled ? [KeyringPaths.Lan(_config), KeyringPaths.Wan(_config)] : [KeyringPaths.Lan(_config)];
        foreach (string path in paths.Where(static path => !Path.Exists(path)))
            Write(path, () => KeyringFile.Create(path, GetKeyring().Keys));
    }

    private static string CreateSecret() => Guid.NewGuid().ToString();

    private static void Write(string path, Action write)
    {
        try
        {
            write();
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CertificateException(GoErrors.File("write", path, ex));
        }
    }

    private Issuer SelectIssuer(JoinToken token)
    {
        var offered = Issuer.Parse(token.Issuer, "the token");
        if (_state.Issuer.Length == 0) return offered;
        var stored = Issuer.Parse(_state.Issuer, FilePath);
        return offered.Supersedes(stored) ? offered : stored.History.Contains(offered.History.Newest) ? stored
            : throw new CertificateException($"the token belongs to another cluster than data_dir. {UseEmptyDirectory}");
    }

    private void Save(JoinState state)
    {
        byte[] content = JsonBytes.Encode(writer => JoinStateJson.Write(writer, state), JsonLayout.Indented);
        Write(FilePath, () => AtomicFile.Write(FilePath, content, durable: true));
        _state = state;
    }

    /// <summary>The error omits the parser's message, which may quote a secret.</summary>
    private JoinState? Read()
    {
        try
        {
            if (!File.Exists(FilePath)) return null;
            if (JsonInput.TryParseWhole(TextFile.ReadUtf8(FilePath), out JsonElement root, out _))
            {
                JsonFields fields = new JsonFields(root, nameof(JoinState)).Lenient();
                JoinState state = JoinStateInput.JoinState(fields);
                if (fields.Finish() is null && state.Datacenter.Length > 0) return state;
            }

            throw new CertificateException($"{FilePath} is damaged. Restore it, or give the agent an empty data directory");
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CertificateException(GoErrors.File("open", FilePath, ex));
        }
    }
}
