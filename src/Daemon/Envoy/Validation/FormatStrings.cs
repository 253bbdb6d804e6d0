namespace Consul.Fast.Daemon.Envoy.Validation;

/// <summary>Checks the command operators, such as <c>%REQ(x):9%</c>, that Envoy expands in access logs and header values.</summary>
internal static class FormatStrings
{
    private const string Operators = """
        ACCESS_LOG_TYPE BYTES_RECEIVED BYTES_RETRANSMITTED BYTES_SENT CEL CLUSTER_METADATA COALESCE COMMON_DURATION CONNECTION_ID
        CONNECTION_TERMINATION_DETAILS CUSTOM_FLAGS DURATION DYNAMIC_METADATA EMIT_TIME EMIT_TIME_LOCAL ENVIRONMENT FILTER_CHAIN_NAME
        FILTER_STATE GRPC_STATUS GRPC_STATUS_NUMBER HOSTNAME LOCAL_REPLY_BODY METADATA PACKETS_RETRANSMITTED PATH PROTOCOL QUERY_PARAM
        QUERY_PARAMS REQ REQUESTED_SERVER_NAME REQUEST_DURATION REQUEST_HEADER REQUEST_HEADERS_BYTES REQUEST_TX_DURATION REQ_WITHOUT_QUERY
        RESP RESPONSE_CODE RESPONSE_CODE_DETAILS RESPONSE_DURATION RESPONSE_FLAGS RESPONSE_FLAGS_LONG RESPONSE_HEADER
        RESPONSE_HEADERS_BYTES RESPONSE_TRAILER RESPONSE_TRAILERS_BYTES RESPONSE_TX_DURATION ROUNDTRIP_DURATION ROUTE_NAME SPAN_ID
        START_TIME START_TIME_LOCAL STREAM_ID TLS_JA3_FINGERPRINT TLS_JA4_FINGERPRINT TRACE_ID TRAILER TYPED_CEL UNIQUE_ID
        VIRTUAL_CLUSTER_NAME PER_REQUEST_STATE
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

    /// <summary>The length of <c>REQ</c>. Shorter names, as in <c>%C3%A9</c>, are percent-encoded text.</summary>
    private const int NameLengthMin = 3;

    private static readonly HashSet<string> s_operators =
    [
        .. Split("", Operators), .. Split("DOWNSTREAM_", $"{ConnectionOperators} {DownstreamOperators}"),
        .. Split("UPSTREAM_", $"{ConnectionOperators} {UpstreamOperators}"),
    ];

    private static readonly HashSet<string> s_needArgument =
    [
        .. Split("", "CLUSTER_METADATA DYNAMIC_METADATA ENVIRONMENT REQ REQUEST_HEADER RESP RESPONSE_HEADER RESPONSE_TRAILER TRAILER"),
        .. Split("", "CEL COMMON_DURATION FILTER_STATE METADATA UPSTREAM_FILTER_STATE UPSTREAM_METADATA"),
    ];

    /// <summary>These take neither an argument nor a length. Others may, depending on Envoy's version.</summary>
    private static readonly HashSet<string> s_plain =
    [
        .. Split("", "BYTES_RECEIVED BYTES_SENT DURATION PROTOCOL REQUEST_DURATION REQUEST_TX_DURATION"),
        .. Split("RESPONSE_", "CODE DURATION FLAGS TX_DURATION"),
    ];

    /// <summary>Returns why Envoy rejects a text. Each problem continues a sentence about that text.</summary>
    public static IEnumerable<string> FindProblems(ReadOnlySpan<char> text)
    {
        List<string> problems = [];
        while (text.IndexOf('%') is >= 0 and int start)
        {
            text = text[(start + 1)..];
            int end = text.StartsWith('%') ? 0 : MeasureCommand(text);
            if (!text[end..].StartsWith('%')) return ["has a lone percent sign; write it as %%"];
            if (end > 0 && CheckCommand(text[..end].ToString()) is { } problem) problems.Add($"is invalid: {problem}");
            text = text[(end + 1)..];
        }

        return problems;
    }

    /// <param name="command">The text between the percent signs.</param>
    private static string? CheckCommand(string command)
    {
        string name = command.Split('(', ':')[0];
        bool hasArgument = command.LastIndexOf(')') > name.Length + 1, hasLength = command != name && !command.EndsWith(')');
        return !s_operators.Contains(name) ? $"%{name}% is not a known command operator"
            : s_needArgument.Contains(name) && !hasArgument ? $"%{name}% needs an argument in parentheses"
            : s_plain.Contains(name) && (hasArgument || hasLength) ? $"%{name}% takes neither an argument nor a length" : null;
    }

    /// <returns>The length of the name, the arguments and the length limit of the command that starts the text; zero without one.</returns>
    private static int MeasureCommand(ReadOnlySpan<char> text)
    {
        int end = 0;
        while (end < text.Length && text[end] is (>= 'A' and <= 'Z') or (>= '0' and <= '9') or '_') end++;
        if (end < NameLengthMin || !char.IsAsciiLetter(text[0])) return 0;
        if (!text[end..].StartsWith('(')) return SkipLengthLimit(text, end);

        // Arguments may contain parentheses and percent signs.
        while (text[end..].IndexOf(')') is >= 0 and int close)
        {
            end = SkipLengthLimit(text, end + close + 1);
            if (text[end..].StartsWith('%')) return end;
        }

        return 0;
    }

    private static int SkipLengthLimit(ReadOnlySpan<char> text, int position) =>
        text[position..].StartsWith(':') && text[(position + 1)..].IndexOfAnyExceptInRange('0', '9') is > 0 and int digits
            ? position + 1 + digits : position;

    private static IEnumerable<string> Split(string prefix, string names) =>
        names.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).Select(name => prefix + name);
}
