"""The kinds of workload, by load generator. Each kind verifies responses and measures the CPU time of all agents."""
import dataclasses, gzip, http.client, json, pathlib, re, signal, ssl, subprocess, tempfile, typing
from .isolation import spawn
from .secured import HTTPS_PORT
from .servers import total_cpu

SAMPLES = 8


class WrongResponse(Exception):
    pass


class Measurement(typing.NamedTuple):
    requests: int
    seconds: float
    cpu_seconds: float
    # Includes the requests before and after the measured window, even those abandoned at the end.
    all_requests: int


@dataclasses.dataclass
class Request:
    """`expect` receives the decoded response body. In the path, {session} is a session's ID; in the body, {n} is a running number."""
    path: str
    expect: typing.Callable
    method: str = "GET"
    body: str = ""
    headers: dict = dataclasses.field(default_factory=dict)
    team: int | None = None

    def resolve(self, datacenter):
        """Returns the path and the headers for that datacenter."""
        token = datacenter.token if self.team is None else datacenter.team_tokens[self.team]
        return self.path.replace("{session}", datacenter.session), {"X-Consul-Token": token} | self.headers

    def send(self, datacenter, agent, tls=False):
        """Returns the status, the decoded body, and the body's size on the wire."""
        if tls:
            context = ssl.create_default_context(cafile=datacenter.ca_file)
            context.check_hostname = False
            connection = http.client.HTTPSConnection(agent.host, HTTPS_PORT, timeout=60, context=context)
        else:
            connection = http.client.HTTPConnection(agent.host, 8500, timeout=60)
        path, headers = self.resolve(datacenter)
        try:
            connection.request(self.method, path, self.body.replace("{n}", "0" * 8), headers)
            response = connection.getresponse()
            sent = response.read()
        finally:
            connection.close()
        body = gzip.decompress(sent) if response.getheader("Content-Encoding") == "gzip" else sent
        return response.status, json.loads(body) if body and response.status == 200 else body, len(sent)

    def verify(self, datacenter, agent, tls=False):
        status, body, size = self.send(datacenter, agent, tls)
        if status != 200 or not self.expect(body):
            raise WrongResponse(f"{self.method} {self.path}: {status} {str(body)[:200]}")
        return size


def sample(items):
    return items[::max(1, len(items) // SAMPLES)]


def find(pattern, output):
    if not (match := re.search(pattern, output)):
        raise WrongResponse(f"the load generator's output does not match '{pattern}':\n{output}")
    return [float(number) for number in match.groups()]


def check_size(average, smallest):
    """Detects responses that succeed under load but are empty or truncated."""
    if average < 0.9 * smallest:
        raise WrongResponse(f"responses under load have {average:.0f} bytes on average, but the smallest verified one has {smallest}")


def temporary_file(text):
    file = tempfile.NamedTemporaryFile("w")
    file.write(text)
    file.flush()
    return file


@dataclasses.dataclass
class Http:
    """HTTP/1.1 through wrk: plain to the client agent, or over TLS to the leader."""
    description: str
    requests: list
    connections: int = 32
    tls: bool = False

    def agent(self, datacenter):
        return datacenter.leader if self.tls else datacenter.client

    def url(self, datacenter):
        agent = self.agent(datacenter)
        return f"https://{agent.host}:{HTTPS_PORT}" if self.tls else agent.url

    def verify(self, datacenter):
        """Returns the size of the smallest response."""
        return min(request.verify(datacenter, self.agent(datacenter), self.tls) for request in sample(self.requests))

    def measure(self, datacenter, seconds, smallest):
        def line(request):
            path, headers = request.resolve(datacenter)
            return "\t".join([request.method, path, request.body, *(f"{name}: {value}" for name, value in headers.items())])

        script = pathlib.Path(__file__).with_name("requests.lua")
        with temporary_file("\n".join(map(line, self.requests))) as file:
            command = ["wrk", "-t1", f"-c{self.connections}", f"-d{int(seconds) + 30}", "-s", script, self.url(datacenter), "--",
                       file.name, str(self.connections), str(seconds), *(str(agent.pid) for agent in datacenter.agents)]
            with spawn(*command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as wrk:
                output = ""
                try:
                    while "window" not in output and (text := wrk.stdout.readline()):
                        output += text
                finally:
                    wrk.send_signal(signal.SIGINT)
                output += wrk.stdout.read()
        total, size, errors = find(r"total (\d+) (\d+) (\d+)", output)
        if errors:
            raise WrongResponse(f"{errors:.0f} of {total:.0f} requests failed:\n{output}")
        measurement = Measurement(*find(r"window (\S+) (\S+) (\S+)", output), total + self.connections)
        check_size(size / total, smallest)
        return measurement


@dataclasses.dataclass
class Question:
    """`allowed` holds the addresses, or for SRV the ports, that an answer may contain."""
    name: str
    type: str
    allowed: set


@dataclasses.dataclass
class Dns:
    """DNS over UDP through dnsperf, to the client agent."""
    description: str
    questions: list

    def verify(self, datacenter):
        """Returns the size of the smallest response."""
        sizes = []
        for question in sample(self.questions):
            command = ["dig", f"@{datacenter.client.host}", "-p8600", "+noedns", "+ignore", question.name, question.type]
            output = subprocess.run(command, capture_output=True, text=True).stdout
            records = [line.split() for line in output.splitlines() if line.startswith(question.name)]
            answers = {record[-2 if question.type == "SRV" else -1] for record in records if record[3] == question.type}
            if not answers or not answers <= question.allowed:
                raise WrongResponse(f"{question.name} {question.type}:\n{output}")
            sizes += find(r"rcvd: (\d+)", output)
        return min(sizes)

    def measure(self, datacenter, seconds, smallest):
        with temporary_file("".join(f"{question.name} {question.type}\n" for question in self.questions)) as file:
            command = ["dnsperf", "-s", datacenter.client.host, "-p", "8600", "-d", file.name, "-l", str(seconds), "-q", "32"]
            before = total_cpu(datacenter.agents)
            output = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
            cpu = total_cpu(datacenter.agents) - before
        count, size, elapsed = find(r"(?s)Queries sent: +(\d+).*response (\d+).*Run time \(s\): +([\d.]+)", output)
        find(rf"NOERROR {count:.0f} ", output)
        check_size(size, smallest)
        return Measurement(count, elapsed, cpu, count)
