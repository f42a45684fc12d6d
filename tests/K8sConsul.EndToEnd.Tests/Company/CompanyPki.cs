namespace K8sConsul.EndToEnd.Tests.Company;

/// <summary>
/// The company's offline root, which is a pair of files that only OpenSSL uses. It has two intermediates: <see cref="OtherCa"/> signs for
/// the company's servers, and the one for the mesh is in <see cref="CompanyVault"/>.
/// </summary>
/// <remarks>Each name has the files <c>NAME.key</c>, <c>NAME.csr</c> and <c>NAME.pem</c>. The last one has the whole chain.</remarks>
internal sealed class CompanyPki(CompanyNetwork company)
{
    public const string OtherCa = "other-ca";

    /// <summary>The certificate of Vault and of the identity provider.</summary>
    public const string Server = "server";

    private const string Root = "root";
    private const string NewKey = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
    private const string CaExtensions = "-addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign,cRLSign";

    private const string RootSettings = """
        [ca]
        default_ca = root
        [root]
        database = issued.txt
        new_certs_dir = .
        rand_serial = yes
        default_md = sha256
        policy = names
        x509_extensions = intermediate
        [names]
        commonName = supplied
        [intermediate]
        basicConstraints = critical,CA:TRUE
        keyUsage = critical,keyCertSign,cRLSign
        """;

    public string RootFile => company.PathOf(Root + ".pem");

    public async Task CreateAsync()
    {
        await company.RunAsync($"openssl req -x509 {NewKey} {CaExtensions} -subj /CN=root -days 7300 -keyout {Root}.key -out {Root}.pem");
        await company.WriteAsync(Root + ".cnf", RootSettings);
        await company.RunAsync("touch issued.txt");
        await RequestAsync(OtherCa);
        await SignIntermediateAsync(OtherCa);
        await IssueLeafAsync(Server, "DNS:*." + CompanyNetwork.Domain);
    }

    /// <summary>Signs the request <c>NAME.csr</c> with the root.</summary>
    /// <remarks>The result is backdated. Vault backdates what it signs by 30 s, and refuses if that precedes the issuer's start.</remarks>
    public Task SignIntermediateAsync(string name) => company.RunAsync($"""
        openssl ca -batch -notext -config {Root}.cnf -cert {Root}.pem -keyfile {Root}.key -in {name}.csr -out {name}.pem \
          -startdate "$(date -d '1 hour ago' +%y%m%d%H%M%SZ)" -days 1825
        cat {Root}.pem >> {name}.pem
        """);

    /// <summary>Creates a key, and a certificate for clients and servers from <see cref="OtherCa"/>.</summary>
    /// <param name="name">Of the files.</param>
    /// <param name="alternativeName">In OpenSSL's form, such as <c>URI:spiffe://…</c>.</param>
    public async Task IssueLeafAsync(string name, string alternativeName)
    {
        await RequestAsync(name);
        await company.RunAsync($"""
            openssl req -x509 -in {name}.csr -CA {OtherCa}.pem -CAkey {OtherCa}.key -days 3 -out {name}.pem \
              -addext basicConstraints=critical,CA:FALSE -addext keyUsage=critical,digitalSignature \
              -addext extendedKeyUsage=serverAuth,clientAuth -addext 'subjectAltName={alternativeName}'
            cat {OtherCa}.pem >> {name}.pem
            """);
    }

    private Task<string> RequestAsync(string name) =>
        company.RunAsync($"openssl req {NewKey} -subj /CN={name} -keyout {name}.key -out {name}.csr");
}
