using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>A proxy's request to its agent to authorize an inbound connection.</summary>
/// <param name="Target">The destination service.</param>
/// <param name="ClientUri">The URI in the client certificate.</param>
/// <param name="ClientSerial">The serial number of the client certificate, in hex.</param>
[ConsulStruct("AgentAuthorizeParams")]
internal sealed record AuthorizationQuestion(
    string Target, [property: Field("ClientCertURI")] string ClientUri, [property: Field("ClientCertSerial")] string ClientSerial);
