import java.io.ByteArrayInputStream;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Base64;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** Reads lines with a certificate in base64, a blank, and rules. Prints in base64 the name that Apache Kafka gives. */
public class KafkaPrincipals {
  public static void main(String[] args) throws Exception {
    for (String line : new String(System.in.readAllBytes(), "UTF-8").split("\n")) {
      String[] parts = line.split(" ", 2);
      var bytes = new ByteArrayInputStream(Base64.getDecoder().decode(parts[0]));
      var certificate = (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(bytes);
      String name;
      try {
        name = SslPrincipalMapper.fromRules(parts[1]).getName(certificate.getSubjectX500Principal().getName());
      } catch (SslPrincipalMapper.NoMatchingRule none) {
        name = "";
      }
      System.out.println(Base64.getEncoder().encodeToString(name.getBytes("UTF-8")));
    }
  }
}
