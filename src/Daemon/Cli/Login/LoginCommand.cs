using System.Text;
using Consul.Fast.Daemon.AutoJoin;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary>
/// <c>consul login</c>: exchanges an identity provider's bearer token for an ACL token and writes the ACL token to a file.
/// </summary>
internal sealed class LoginCommand : ClientCommand
{
    /// <summary>How long AWS or a source of credentials may send nothing.</summary>
    private static readonly TimeSpan s_awsTimeout = TimeSpan.FromMinutes(1);

    private readonly Flag<string> _method;
    private readonly Flag<string> _bearerFile;
    private readonly Flag<string> _sinkFile;
    private readonly Flag<SortedDictionary<string, string>> _meta;
    private readonly AwsLoginFlags _aws;

    public LoginCommand()
        : base(ClientFlagSets.Client | ClientFlagSets.Server | ClientFlagSets.Namespace)
    {
        _method = Flags.String("method", "Selects the auth method that verifies the credential. Required.");
        Flags.String("type", "Ignored, because the auth method determines the type.");
        _bearerFile = Flags.String(
            "bearer-token-file", "File containing the identity provider's bearer token. Required without -aws-auto-bearer-token.");
        _sinkFile = Flags.String("token-sink-file", "File to write the new token's secret ID to. Required.");
        _meta = Flags.Map("meta", "Metadata to add to the token's description, formatted as `key=value`. May be repeated.");
        _aws = new AwsLoginFlags(Flags);
    }

    public override string Name => "login";

    public override string Synopsis => "Obtains a token from an auth method";

    protected override string Usage => """
        Usage: consul-fast login [options]

          Exchanges an identity provider's bearer token for an ACL token. Destroy the
          ACL token with "consul-fast logout" when it is no longer needed.
        """;

    protected override bool UsesCryptography => _aws.IsEnabled;

    protected override bool UsesSystemCas(CommandContext context) => _aws.IsEnabled || base.UsesSystemCas(context);

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length > 0) return context.Fail("Should have no non-flag arguments.");
        if (_method.Value.Length == 0) return context.Fail("Missing required '-method' flag");
        if (_sinkFile.Value.Length == 0) return context.Fail("Missing required '-token-sink-file' flag");
        if (_aws.Check() is { } invalid) return context.Fail(invalid);
        return await (_aws.IsEnabled ? LogInWithAwsAsync(context) : LogInWithFileAsync(context));
    }

    private async Task<int> LogInWithAwsAsync(CommandContext context)
    {
        if (_bearerFile.Value.Length > 0) return context.Fail("Cannot use '-bearer-token-file' flag with '-aws-auto-bearer-token'");
        DiscoveryEnvironment environment =
            DiscoveryEnvironment.ForProcess(TimeProvider.System) with { Variable = context.Environment, StallTimeout = s_awsTimeout };
        string bearer;
        try
        {
            bearer = await _aws.CreateLogin().CreateTokenAsync(environment, context.Cancellation);
        }
        catch (DiscoveryException ex)
        {
            return context.Fail($"Error with aws-iam auth method: {ex.Message}");
        }

        return await LogInAsync(bearer, context);
    }

    private async Task<int> LogInWithFileAsync(CommandContext context)
    {
        if (_bearerFile.Value.Length == 0) return context.Fail("Missing required '-bearer-token-file' flag");
        string bearer;
        try
        {
            bearer = TextFile.Read(_bearerFile.Value).Trim();
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            return context.Fail(GoErrors.File("open", _bearerFile.Value, ex));
        }

        return bearer.Length == 0 ? context.Fail($"No bearer token found in {_bearerFile.Value}") : await LogInAsync(bearer, context);
    }

    private async Task<int> LogInAsync(string bearer, CommandContext context)
    {
        // Ignore any configured token. The caller has none yet, and the configured token file is often the sink that this login will
        // create.
        ClientSettings settings = Shared.Resolve(context) with { Token = "", TokenFile = "" };
        if (!ConsulClient.TryCreate(settings, out ConsulClient? created, out string unusable))
            return context.Fail(ConnectPrefix + unusable);
        using ConsulClient client = created!;
        using var body = new ByteArrayContent(Parameters(bearer));
        Reply reply = await client.SendAsync(HttpMethod.Post, "/v1/acl/login", null, body);
        return reply.TryRead(static token => token.Text("SecretID"), out string? secret, out string error)
            ? Keep(secret, context) : context.Fail($"Error logging in: {error}");
    }

    private int Keep(string secret, CommandContext context)
    {
        try
        {
            if (Path.GetDirectoryName(Path.GetFullPath(_sinkFile.Value)) is { } directory) Directory.CreateDirectory(directory);
            AtomicFile.Write(_sinkFile.Value, Encoding.UTF8.GetBytes(secret), durable: true);
            return ExitCode.Success;
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            return context.Fail($"Error writing token to file sink: {GoErrors.File("open", _sinkFile.Value, ex)}");
        }
    }

    private byte[] Parameters(string bearer)
    {
        var login = new LoginParameters { AuthMethod = _method.Value, BearerToken = bearer, Meta = SortedMap<string>.Create(_meta.Value) };
        return JsonBytes.Encode(writer => RecordJson.Write(writer, login), JsonLayout.Compact);
    }
}
