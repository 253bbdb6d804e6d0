using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Login.Aws;

/// <summary>
/// Decides where the requests for one AWS service go. The responses establish a login's identity, so a login must never be able to choose
/// the server that responds.
/// </summary>
/// <param name="Service"><c>sts</c> or <c>iam</c>.</param>
/// <param name="Configured">The auth method's URL for the service; empty for AWS's public endpoints.</param>
internal sealed record AwsEndpoint(string Service, string Configured)
{
    /// <summary>Returns an error message unless the URL is empty or can be an endpoint.</summary>
    public static string? Check(string setting, string url) =>
        url.Length == 0 || (ProbeUrl.TryParse(url, out ProbeUrl parsed, out _) && IsPlain(parsed))
            ? null : $"{setting} is invalid: write http://HOST[:PORT] or https://HOST[:PORT], without credentials or a query";

    /// <summary>Returns the URL that receives a request that was signed for <paramref name="signed"/>.</summary>
    public RpcResult<ProbeUrl> Resolve(ProbeUrl signed)
    {
        string name = Service.ToUpperInvariant();
        // A query would override the action in the body.
        if (!IsPlain(signed)) return Fail($"the {name} URL must be an HTTP or HTTPS URL without credentials or a query");
        if (Configured.Length == 0 && !IsPublic(signed))
            return Fail($"invalid {name} hostname: {GoText.Quote(signed.Host)}; for any but AWS's public endpoints, set {name}Endpoint");
        string endpoint = Configured.Length > 0 ? Configured.TrimEnd('/') : $"https://{signed.HostName}";
        if (!ProbeUrl.TryParse($"{endpoint}/", out ProbeUrl target, out string error)) return Fail(error);
        return signed.Target == "/" || signed.Target == target.Target
            ? target : Fail($"the {name} URL must not have the path {GoText.Quote(signed.Path)}");
    }

    private static bool IsPlain(ProbeUrl url) =>
        url is { Scheme: "http" or "https", HostName.Length: > 0, Port: > 0 and <= ushort.MaxValue, UserInfo: null, Query: null };

    /// <summary>A prefix and a suffix are not enough: AWS's customers control names such as <c>sts.s3.amazonaws.com</c>.</summary>
    private bool IsPublic(ProbeUrl url)
    {
        if (url is not { Scheme: "https", Port: 443 } || url.HostName.Split('.') is not [var first, .. var middle, "amazonaws", "com"])
            return false;
        if (first != Service && first != $"{Service}-fips") return false;
        return middle is [] or ["us-gov"] || (middle is [var region] && IsRegion(region));
    }

    /// <summary>Matches names such as <c>eu-west-1</c> and <c>us-gov-east-1</c>, but not <c>s3-external-1</c>.</summary>
    private static bool IsRegion(string name) =>
        name.Replace("us-gov-", "us-", StringComparison.Ordinal).Split('-') is [{ Length: 2 } area, var direction, [_, ..] number]
        && area.All(char.IsAsciiLetterLower) && number.All(char.IsAsciiDigit)
        && direction is "north" or "south" or "east" or "west" or "central" or "northeast" or "northwest" or "southeast" or "southwest";

    private static RpcResult<ProbeUrl> Fail(string error) => RpcResult<ProbeUrl>.Fail(error);
}
