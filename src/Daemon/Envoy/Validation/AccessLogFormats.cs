using System.Text.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Validation;

/// <summary>Finds the access log formats that Envoy rejects.</summary>
internal static class AccessLogFormats
{
    /// <summary>Each level of JSON takes three of the 100 levels that protobuf parsers allow.</summary>
    private const int DepthMax = 16;

    private const string Operators = """
        ACCESS_LOG_TYPE BYTES_RECEIVED BYTES_RETRANSMITTED BYTES_SENT CEL CLUSTER_METADATA COALESCE COMMON_DURATION CONNECTION_ID
        CONNECTION_TERMINATION_DETAILS CUSTOM_FLAGS DURATION DYNAMIC_METADATA EMIT_TIME EMIT_TIME_LOCAL ENVIRONMENT FILTER_CHAIN_NAME
        FILTER_STATE GRPC_STATUS GRPC_STATUS_NUMBER HOSTNAME LOCAL_REPLY_BODY METADATA PACKETS_RETRANSMITTED PATH PROTOCOL QUERY_PARAM
        QUERY_PARAMS REQ REQUESTED_SERVER_NAME REQUEST_DURATION REQUEST_HEADER REQUEST_HEADERS_BYTES REQUEST_TX_DURATION REQ_WITHOUT_QUERY
        RESP RESPONSE_CODE RESPONSE_CODE_DETAILS RESPONSE_DURATION RESPONSE_FLAGS RESPONSE_FLAGS_LONG RESPONSE_HEADER
        RESPONSE_HEADERS_BYTES RESPONSE_TRAILER RESPONSE_TRAILERS_BYTES RESPONSE_TX_DURATION ROUNDTRIP_DURATION ROUTE_NAME SPAN_ID
        START_TIME START_TIME_LOCAL STREAM_ID TLS_JA3_FINGERPRINT TLS_JA4_FINGERPRINT TRACE_ID TRAILER TYPED_CEL UNIQUE_ID
        VIRTUAL_CLUSTER_NAME
        """;

    /// <summary>The operators that exist with the prefix <c>DOWNSTREAM_</c> and with the prefix <c>UPSTREAM_</c>.</summary>
    private const string ConnectionOperators = """
        DECOMPRESSED_HEADER_BYTES_RECEIVED DECOMPRESSED_HEADER_BYTES_SENT DETECTED_CLOSE_TYPE HEADER_BYTES_RECEIVED HEADER_BYTES_SENT
        LOCAL_ADDRESS LOCAL_ADDRESS_WITHOUT_PORT LOCAL_CLOSE_REASON LOCAL_DNS_SAN LOCAL_IP_SAN LOCAL_PORT LOCAL_URI_SAN PEER_CERT
        PEER_CERT_V_END PEER_CERT_V_START PEER_DNS_SAN PEER_IP_SAN PEER_ISSUER PEER_SUBJECT PEER_URI_SAN REMOTE_ADDRESS
        REMOTE_ADDRESS_WITHOUT_PORT REMOTE_PORT TLS_CIPHER TLS_GROUP TLS_SESSION_ID TLS_VERSION TRANSPORT_FAILURE_REASON
        WIRE_BYTES_RECEIVED WIRE_BYTES_SENT
        """;

    private const string DownstreamOperators = """
        DIRECT_LOCAL_ADDRESS DIRECT_LOCAL_ADDRESS_ENDPOINT_ID DIRECT_LOCAL_ADDRESS_WITHOUT_PORT DIRECT_LOCAL_PORT DIRECT_REMOTE_ADDRESS
        DIRECT_REMOTE_ADDRESS_WITHOUT_PORT DIRECT_REMOTE_PORT HANDSHAKE_DURATION LOCAL_ADDRESS_ENDPOINT_ID LOCAL_EMAIL_SAN
        LOCAL_OTHERNAME_SAN LOCAL_SUBJECT PEER_CHAIN_FINGERPRINTS_1 PEER_CHAIN_FINGERPRINTS_256 PEER_CHAIN_SERIALS PEER_EMAIL_SAN
        PEER_FINGERPRINT_1 PEER_FINGERPRINT_256 PEER_ISSUER_FINGERPRINT_256 PEER_ISSUER_SERIAL PEER_OTHERNAME_SAN PEER_SERIAL
        """;

    private const string UpstreamOperators = """
        CLUSTER CLUSTER_RAW CONNECTION_ID CONNECTION_IDS_ATTEMPTED CONNECTION_POOL_READY_DURATION FILTER_STATE HOST HOSTS_ATTEMPTED
        HOSTS_ATTEMPTED_WITHOUT_PORT HOST_NAME HOST_NAMES_ATTEMPTED HOST_NAMES_ATTEMPTED_WITHOUT_PORT HOST_NAME_WITHOUT_PORT METADATA
        PROTOCOL REMOTE_ADDRESS_ENDPOINT_ID REQUEST_ATTEMPT_COUNT SERVER_NAME
        """;

    private static readonly HashSet<string> s_operators =
    [
        .. Split("", Operators), .. Split("DOWNSTREAM_", $"{ConnectionOperators} {DownstreamOperators}"),
        .. Split("UPSTREAM_", $"{ConnectionOperators} {UpstreamOperators}"),
    ];

    public static IEnumerable<string> FindProblems(AccessLogsConfig? config)
    {
        if (config is not { JsonFormat.Length: > 0 }) return CheckText(config?.TextFormat ?? "");
        try
        {
            var format = JsonElement.Parse(config.JsonFormat, new() { AllowDuplicateProperties = false, MaxDepth = DepthMax });
            return format.ValueKind == JsonValueKind.Object
                ? [.. FindTexts(format).SelectMany(CheckText)] : ["JSONFormat is not an object"];
        }
        // A string with an unpaired surrogate causes an InvalidOperationException when it is read.
        catch (Exception ex) when (ex is JsonException or InvalidOperationException)
        {
            return [$"JSONFormat is invalid: {ex.Message}"];
        }
    }

    private static IEnumerable<string> CheckText(string format)
    {
        List<string> used = [];
        return EnvoyValues.IsValidFormat(format, used)
            ? used.Where(static name => !s_operators.Contains(name)).Select(static name => $"%{name}% is not a known command operator")
            : [$"the format {GoText.Quote(format)} has a lone percent sign; write it as %%"];
    }

    private static IEnumerable<string> FindTexts(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().SelectMany(static member => FindTexts(member.Value)),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(FindTexts),
        JsonValueKind.String => [value.GetString()!],
        _ => [],
    };

    private static IEnumerable<string> Split(string prefix, string names) =>
        names.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).Select(name => prefix + name);
}
