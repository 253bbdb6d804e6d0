using System.Text;
using Consul.Fast.Daemon.AutoJoin;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Login.Aws;

/// <summary>A validated request of a login, addressed to the auth method's endpoint.</summary>
/// <param name="Action">Such as <c>GetCallerIdentity</c>.</param>
internal sealed record AwsAction(string Action, ProbeRequest Request);

/// <summary>
/// Validates the requests of a login before any is sent. Logins are anonymous, so the rules admit only the actions that identify the
/// caller, and only the headers that those actions need. Pure.
/// </summary>
internal sealed class AwsRequestRules(AwsIamSettings settings)
{
    private const string SignedHeaders = "SignedHeaders=";

    /// <summary>The headers that AWS's SDKs send or sign.</summary>
    private static readonly HashSet<string> s_standardHeaders = new(StringComparer.OrdinalIgnoreCase)
    {
        "Accept", "Accept-Encoding", "Amz-Sdk-Invocation-Id", "Amz-Sdk-Request", "Authorization", "Content-Length", "Content-Type", "Host",
        "User-Agent", "X-Amz-Algorithm", "X-Amz-Content-Sha256", "X-Amz-Credential", "X-Amz-Date", "X-Amz-Security-Token",
        "X-Amz-Signature", "X-Amz-SignedHeaders",
    };

    private readonly AwsEndpoint _sts = new("sts", settings.StsEndpoint);
    private readonly AwsEndpoint _iam = new("iam", settings.IamEndpoint);

    public RpcResult<AwsAction> AdmitCallerRequest(SignedAwsRequest request) => ReadForm(request.Body) switch
    {
        ("GetCallerIdentity" and var action, []) => Admit(action, request, _sts),
        _ => Fail("the body of the STS request must have only Action=GetCallerIdentity and Version"),
    };

    public RpcResult<AwsAction> AdmitEntityRequest(SignedAwsRequest request) => ReadForm(request.Body) switch
    {
        ("GetRole" and var action, ["RoleName"]) => Admit(action, request, _iam),
        ("GetUser" and var action, ["UserName"]) => Admit(action, request, _iam),
        _ => Fail("the body of the IAM request must have only Action=GetRole and RoleName, or Action=GetUser and UserName, and Version"),
    };

    /// <summary>
    /// Returns a form's action, and the names of its fields other than <c>Action</c> and <c>Version</c>. The action is empty if another
    /// parser could read the form differently.
    /// </summary>
    private static (string Action, string[] Parameters) ReadForm(string body)
    {
        if (body.Contains(';', StringComparison.Ordinal)) return ("", []);
        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string field in body.Split('&'))
        {
            if (field.Split('=') is not [var name, var value] || !fields.TryAdd(name, value)) return ("", []);
        }

        fields.Remove("Version");
        return fields.Remove("Action", out string? action) ? (action, [.. fields.Keys]) : ("", []);
    }

    private RpcResult<AwsAction> Admit(string action, SignedAwsRequest request, AwsEndpoint endpoint)
    {
        if (request.Method != "POST") return Fail($"the method of the {action} request must be POST");
        if (!ProbeUrl.TryParse(request.Url, out ProbeUrl signed, out _)) return Fail($"the URL of the {action} request is invalid");
        RpcResult<ProbeUrl> target = endpoint.Resolve(signed);
        if (target.Error is { } misdirected) return Fail(misdirected);
        var admitted = new ProbeRequest(request.Method, target.Value)
        {
            // The signature covers the host, so the header must stay as it was signed.
            HostHeader = signed.Host,
            Headers = [.. request.Headers.Where(header => IsAllowed(header.Key))],
            Body = Encoding.UTF8.GetBytes(request.Body),
        };
        return (CheckHeaders(request) ?? admitted.Validate()) is { } error
            ? Fail($"invalid {action} request: {error}") : new AwsAction(action, admitted);
    }

    private string? CheckHeaders(SignedAwsRequest request)
    {
        if (request.GetValues("Content-Type") is not [var type] || type.Split(';')[0].Trim() != CloudRequest.FormType)
            return $"its Content-Type must be {CloudRequest.FormType}";
        if (request.GetValues("Authorization") is not [var authorization] || authorization.Split(SignedHeaders) is not [_, var rest])
            return "it must have one Authorization header with one list of signed headers";
        string[] signed = rest.Split(',', ' ')[0].Split(';');
        // Other headers are dropped. A signed header cannot be dropped, and an X-Amz header is meant to change what AWS does.
        IEnumerable<string> needed = request.Headers.Select(static header => header.Key)
            .Where(static name => name.StartsWith("X-Amz-", StringComparison.OrdinalIgnoreCase)).Concat(signed);
        if (needed.FirstOrDefault(name => !IsAllowed(name)) is { } unknown)
            return $"the header {GoText.Quote(unknown)} is not in AllowedSTSHeaderValues";
        if (settings.ServerId.Length == 0) return null;
        const string Header = AwsBearerToken.ServerIdHeader;
        if (request.GetValues(Header) is not [var serverId]) return $"it needs the header {Header}; set -aws-server-id-header-value";
        if (serverId != settings.ServerId) return $"the header {Header} differs from the auth method's ServerIDHeaderValue";
        return signed.Contains(Header.ToLowerInvariant()) ? null : $"the header {Header} is not signed";
    }

    private bool IsAllowed(string header) =>
        s_standardHeaders.Contains(header) || header.StartsWith(AwsBearerToken.HeaderPrefix, StringComparison.OrdinalIgnoreCase)
        || settings.AllowedHeaders.Contains(header, StringComparer.OrdinalIgnoreCase);

    private static RpcResult<AwsAction> Fail(string error) => RpcResult<AwsAction>.Fail(error);
}
