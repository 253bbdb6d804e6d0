using System.Net;

namespace Consul.Fast.Daemon.Http;

/// <summary>Marks a listen address as HTTPS. Kestrel passes endpoints through unchanged, so the type identifies HTTPS listeners.</summary>
internal sealed class HttpsEndPoint(IPEndPoint endPoint) : IPEndPoint(endPoint.Address, endPoint.Port);
