using Consul.Fast.Daemon.AutoJoin.Providers;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary>The flags of <c>consul login</c> for auth methods of the type <c>aws-iam</c>.</summary>
internal sealed class AwsLoginFlags(FlagSet flags)
{
    private readonly Flag<bool> _isEnabled = flags.Bool(
        "aws-auto-bearer-token", "Create the bearer token for an aws-iam auth method from AWS credentials, found as by cloud auto-join.");

    private readonly Flag<bool> _includesEntity = flags.Bool(
        "aws-include-entity", "Add a signed request for the IAM user or role. Required if the auth method has EnableIAMEntityDetails.");

    private readonly Flag<string> _stsEndpoint = flags.String("aws-sts-endpoint", "URL of AWS STS. Defaults to the region's endpoint.");

    private readonly Flag<string> _region = flags.String(
        "aws-region", "AWS region. Defaults to AWS_REGION, then to AWS_DEFAULT_REGION, then to the profile's region.");

    private readonly Flag<string> _serverId = flags.String("aws-server-id-header-value", "The auth method's ServerIDHeaderValue, if set.");
    private readonly Flag<string> _keyId = flags.String("aws-access-key-id", "Signs with this access key. Needs -aws-secret-access-key.");
    private readonly Flag<string> _secret = flags.String("aws-secret-access-key", "The secret that belongs to -aws-access-key-id.");
    private readonly Flag<string> _session = flags.String("aws-session-token", "AWS session token of a temporary access key.");

    public bool IsEnabled => _isEnabled.Value;

    /// <summary>Returns an error message, or null if the flags fit together.</summary>
    public string? Check()
    {
        Flag<string>[] texts = [_stsEndpoint, _region, _serverId, _keyId, _secret, _session];
        if (!IsEnabled && (_includesEntity.Value || texts.Any(static flag => flag.Value.Length > 0)))
            return "Missing '-aws-auto-bearer-token' flag";
        return (_keyId.Value, _secret.Value, _session.Value) switch
        {
            (not "", "", _) => "Missing '-aws-secret-access-key' flag",
            ("", not "", _) => "Missing '-aws-access-key-id' flag",
            ("", "", not "") => "Missing '-aws-access-key-id' and '-aws-secret-access-key' flags",
            _ => null,
        };
    }

    public AwsLogin CreateLogin() => new()
    {
        IncludesEntity = _includesEntity.Value,
        StsEndpoint = _stsEndpoint.Value,
        Region = _region.Value,
        ServerId = _serverId.Value,
        Keys = _keyId.Value.Length > 0 ? new AwsKeys(_keyId.Value, _secret.Value, _session.Value) : null,
    };
}
