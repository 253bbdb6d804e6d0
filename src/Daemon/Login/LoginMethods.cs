using Consul.Fast.Daemon.Login.Aws;
using Consul.Fast.Daemon.Login.Jwt;
using Consul.Fast.Daemon.Login.Kubernetes;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Login;

/// <summary>
/// Creates validators for the supported auth method types. A method's validator, including its keys, is cached until the method changes.
/// Thread safe.
/// </summary>
internal sealed class LoginMethods(TimeProvider time)
{
    private const string JwtType = "jwt";
    private const string KubernetesType = "kubernetes";

    private readonly ProbeClient _web = new(new ProxySettings(Environment.GetEnvironmentVariable));
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Prepared> _prepared = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns an error message if the type is not supported, otherwise null.</summary>
    public static string? CheckType(string type) => type switch
    {
        AclAuthMethod.AwsIamType or JwtType or KubernetesType => null,
        _ => $"Invalid Auth Method: Type should be one of: [{AclAuthMethod.AwsIamType} {JwtType} {KubernetesType}]",
    };

    /// <summary>
    /// Returns the fields available to a method's binding rules. If its settings are invalid, returns null and sets the error message.
    /// </summary>
    public static LoginTerms? GetTerms(AclAuthMethod method, out string error)
    {
        error = "";
        if (method.Type == JwtType) return JwtSettings.Read(method.Config, out error)?.Terms;
        if (method.Type == AclAuthMethod.AwsIamType) return AwsIamSettings.Read(method.Config, out error)?.Terms;
        return method.Type == KubernetesType ? KubernetesSettings.Terms : null;
    }

    /// <summary>Creates a validator without caching it, which validates all of the method's settings.</summary>
    public async ValueTask<RpcResult<ILoginValidator>> CreateAsync(AclAuthMethod method)
    {
        if (CheckType(method.Type) is { } unknown) return RpcResult<ILoginValidator>.Fail(unknown);
        string error;
        if (method.Type == JwtType)
        {
            return JwtSettings.Read(method.Config, out error) is { } jwt
                ? await JwtValidator.CreateAsync(jwt, _web, time) : RpcResult<ILoginValidator>.Fail(error);
        }

        if (method.Type == AclAuthMethod.AwsIamType)
        {
            return AwsIamSettings.Read(method.Config, out error) is { } aws
                ? AwsIamValidator.Create(aws, _web, time) : RpcResult<ILoginValidator>.Fail(error);
        }

        return KubernetesSettings.Read(method.Config, out error) is { } kubernetes
            ? KubernetesValidator.Create(kubernetes, _web) : RpcResult<ILoginValidator>.Fail(error);
    }

    /// <summary>
    /// Returns the validator of a stored method. Concurrent logins share one attempt to create it, and a failed attempt is retried
    /// after a backoff, so that anonymous logins cannot flood the provider.
    /// </summary>
    public async ValueTask<RpcResult<ILoginValidator>> PrepareAsync(AclAuthMethod stored)
    {
        Prepared? prepared;
        lock (_gate)
        {
            if (!_prepared.TryGetValue(stored.Name, out prepared) || !ReferenceEquals(prepared.Method, stored) || IsRetryDue(prepared))
                _prepared[stored.Name] = prepared = new Prepared(stored, Task.Run(() => CreateAsync(stored).AsTask()), time.GetTimestamp());
        }

        RpcResult<ILoginValidator> created = await prepared.Creation;
        if (created.Error is { } error)
            return RpcResult<ILoginValidator>.Fail($"auth method validator for \"{stored.Name}\" could not be initialized: {error}");
        prepared.IsUsable = true;
        return created;
    }

    /// <summary>Evicts the cached validator of a deleted method.</summary>
    public void Forget(string name)
    {
        lock (_gate) _prepared.Remove(name);
    }

    private bool IsRetryDue(Prepared prepared) =>
        !prepared.IsUsable && prepared.Creation.IsCompleted && time.GetElapsedTime(prepared.StartedAt) >= RemoteKeys.RefetchInterval;

    private sealed record Prepared(AclAuthMethod Method, Task<RpcResult<ILoginValidator>> Creation, long StartedAt)
    {
        public bool IsUsable { get; set; }
    }
}
