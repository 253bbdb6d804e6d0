using System.Text;
using Consul.Fast.Daemon.Agent.Certificates.Renewal;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// <c>/v1/agent/tls/issuer</c>: gives a server a new issuer. The signature of the CA's key authorizes the request instead of a token,
/// because tokens cannot be resolved after the CA has expired and the servers have lost their quorum.
/// </summary>
/// <param name="store">Null if <c>auto_renew</c> is disabled.</param>
internal sealed class AgentIssuerEndpoint(CredentialStore? store, TimeProvider time)
{
    public const string Path = "/v1/agent/tls/issuer";

    private static readonly BodyLimit s_limit = new(256 * 1024);

    /// <summary>One request is verified at a time, so that anonymous callers cannot fill the queue.</summary>
    private bool _isBusy;

    public void Map(RouteTable routes) => routes.Add(Path, "PUT", SetAsync, new()
    {
        Parameters = KnownParameters.Local,
        BlockedWith = ["/v1/agent/reload"],
        Audit = static (log, _) => log.Add("set", "tls-issuer", ""),
    });

    private async ValueTask SetAsync(HttpExchange exchange)
    {
        if (store?.Current.Issuer is null)
        {
            exchange.BadRequest("this agent is not a server with auto_renew enabled");
            return;
        }

        string pem = Encoding.UTF8.GetString((await exchange.ReadBodyAsync(s_limit)).Span);
        if (Interlocked.Exchange(ref _isBusy, true))
        {
            exchange.Text(StatusCodes.Status429TooManyRequests, "Another issuer is being verified");
            return;
        }

        try
        {
            Issuer issuer = await ConfigFileQueue.Shared.RunAsync(() => Issuer.Parse(pem, "the request body"));
            DateTimeOffset now = time.GetUtcNow();
            if (issuer.NotBefore > now)
            {
                exchange.Text(StatusCodes.Status412PreconditionFailed, $"the issuer is not valid yet at the server's time, {now:u}");
                return;
            }

            string? conflict = await ConfigFileQueue.Shared.RunAsync(() => store.SaveIssuer(issuer));
            if (conflict is null) exchange.Empty();
            else exchange.Text(StatusCodes.Status409Conflict, conflict);
        }
        catch (CertificateException ex)
        {
            exchange.BadRequest(ex.Message);
        }
        finally
        {
            Volatile.Write(ref _isBusy, false);
        }
    }
}
