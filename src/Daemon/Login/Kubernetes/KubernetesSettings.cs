using Consul.Fast.Daemon.Filter;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Login.Kubernetes;

/// <summary>The configuration of a <c>kubernetes</c> auth method, decoded but not validated.</summary>
/// <param name="Host">The API server's host name, <c>host:port</c> or URL.</param>
/// <param name="CaCertificates">The CA certificates, in PEM, used to verify the API server.</param>
/// <param name="AccountToken">The service account JWT that this server uses to call the API server.</param>
internal sealed record KubernetesSettings(string Host, string CaCertificates, string AccountToken)
{
    public const string Namespace = "serviceaccount.namespace";
    public const string Name = "serviceaccount.name";
    public const string Uid = "serviceaccount.uid";

    public static readonly LoginTerms Terms = new([Namespace, Name, Uid], new RecordSelectable<LoginIdentity>().Field(
        "serviceaccount",
        static identity => identity,
        new RecordSelectable<LoginIdentity>()
            .Text("namespace", static identity => identity.GetVariable(Namespace))
            .Text("name", static identity => identity.GetVariable(Name))
            .Text("uid", static identity => identity.GetVariable(Uid))));

    /// <summary>The base URL of the API server.</summary>
    public string Url
    {
        get
        {
            string host = Host.TrimEnd('/');
            return host.Contains("://", StringComparison.Ordinal) ? host : "https://" + host;
        }
    }

    /// <summary>Decodes the configuration. On failure, returns null and sets the error message.</summary>
    public static KubernetesSettings? Read(FreeMap? config, out string error)
    {
        var settings = new MethodSettings(config);
        var read = new KubernetesSettings(settings.Text("Host"), settings.Text("CACert"), settings.Text("ServiceAccountJWT"));
        error = settings.Finish() ?? "";
        return error.Length == 0 ? read : null;
    }
}
