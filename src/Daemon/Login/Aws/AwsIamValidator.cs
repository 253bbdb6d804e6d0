using System.Text;
using Consul.Fast.Daemon.AutoJoin;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.Login.Aws;

/// <summary>
/// The validator for <c>aws-iam</c> auth methods. It sends the requests that a login has signed to STS and IAM, whose responses identify
/// the signer. The server needs no AWS credentials. Thread safe.
/// </summary>
internal sealed class AwsIamValidator : ILoginValidator
{
    /// <summary>Limits <c>MaxRetries</c>, because the backoff doubles and an anonymous caller is waiting.</summary>
    private const int RetriesMax = 5;

    private static readonly TimeSpan s_firstBackoff = TimeSpan.FromMilliseconds(500);

    /// <summary>An HTTP proxy forwards an unencrypted request to the host in its Host header, which the login chooses.</summary>
    private static readonly IdentityProviderClient s_withoutProxy = new(new ProbeClient(ProxySettings.None), caCertificates: null);

    private readonly AwsIamSettings _settings;
    private readonly AwsRequestRules _rules;
    private readonly IdentityProviderClient _provider;
    private readonly TimeProvider _time;

    private AwsIamValidator(AwsIamSettings settings, ProbeClient client, TimeProvider time)
    {
        _settings = settings;
        _rules = new AwsRequestRules(settings);
        _provider = new IdentityProviderClient(client, caCertificates: null);
        _time = time;
    }

    public static RpcResult<ILoginValidator> Create(AwsIamSettings settings, ProbeClient client, TimeProvider time) =>
        settings.Check() is { } error ? RpcResult<ILoginValidator>.Fail(error) : new AwsIamValidator(settings, client, time);

    /// <inheritdoc/>
    public async ValueTask<RpcResult<LoginIdentity>> CheckAsync(string bearer)
    {
        RpcResult<SignedAwsRequest> token = AwsBearerToken.Decode(bearer);
        if (token.Error is { } malformed) return Reject(malformed);
        RpcResult<AwsAction> caller = _rules.AdmitCallerRequest(token.Value);
        if (caller.Error is { } invalidCaller) return Reject(invalidCaller);
        RpcResult<AwsAction>? entity = _settings.HasEntityDetails ? AdmitEntityRequest(token.Value) : default(RpcResult<AwsAction>?);
        if (entity?.Error is { } invalidEntity) return Reject(invalidEntity);

        RpcResult<AwsPrincipal> principal = await SendAsync(caller.Value, AwsPrincipal.FromCaller);
        if (principal.Error is null && entity is { } details) principal = await SendAsync(details.Value, principal.Value.AddDetails);
        if (principal.Error is { } error) return Reject(error);
        return _settings.IsTrusted(principal.Value.Arn)
            ? _settings.CreateIdentity(principal.Value) : Reject($"IAM principal {principal.Value.Arn} is not trusted");
    }

    private RpcResult<AwsAction> AdmitEntityRequest(SignedAwsRequest caller)
    {
        RpcResult<SignedAwsRequest> entity = AwsBearerToken.DecodeEntityRequest(caller);
        return entity.Error is { } error ? RpcResult<AwsAction>.Fail(error) : _rules.AdmitEntityRequest(entity.Value);
    }

    /// <summary>An error names only the status and AWS's error code, because the caller must not read the endpoint's responses.</summary>
    /// <param name="read">Reads the result element of a successful response.</param>
    private async Task<RpcResult<AwsPrincipal>> SendAsync(AwsAction action, Func<DataNode, RpcResult<AwsPrincipal>> read)
    {
        IdentityProviderClient client = action.Request.Url.Scheme == "https" ? _provider : s_withoutProxy;
        for (int retries = 0; ; retries++)
        {
            IdentityProviderResponse response = await client.SendAsync(action.Request, followsRedirects: false);
            if (response is { Error: null, Code: 200 })
            {
                return FindResult(action.Action, response.Body) is { } result
                    ? read(result) : Fail("the response is not the XML of this action");
            }

            string code = response.Error is null ? CloudHttp.FindErrorCode(response.Body) : "";
            bool isTransient = response.Error is not null || CloudHttp.IsTransient(response.Code, code);
            if (!isTransient || retries >= Math.Min(_settings.MaxRetries, RetriesMax))
                return Fail(response.Error ?? $"HTTP {response.Code} {code}".TrimEnd());
            await Task.Delay(s_firstBackoff * (1 << retries), _time);
        }

        RpcResult<AwsPrincipal> Fail(string cause) => RpcResult<AwsPrincipal>.Fail($"{action.Action} failed: {cause}");
    }

    /// <summary>
    /// Returns the only result element of a response, or null. XML inside another format is rejected, because a login can request JSON
    /// that quotes text of its choice. Whitespace is significant in the keys and values of tags.
    /// </summary>
    private static DataNode? FindResult(string action, byte[] body) =>
        body.AsSpan()[Ascii.TrimStart(body)] is [(byte)'<', ..] && XmlTree.Parse(body, trimsText: false) is { } root
        && root.Name == $"{action}Response" && root.Items.Where(child => child.Name == $"{action}Result").ToArray() is [var result]
            ? result : null;

    private static RpcResult<LoginIdentity> Reject(string error) => RpcResult<LoginIdentity>.Fail(error);
}
