<?xml version="1.0" ?>
<resource-agent name="fence_ipmilan" shortdesc="Fence agent for machines with an IPMI BMC">
<longdesc>Powers a machine off and on through its BMC by IPMI over LAN (1.5, or 2.0 with lanplus), and succeeds only when the BMC has said that the machine is off (or on).</longdesc>
<vendor-url>https://www.intel.com</vendor-url>
<parameters>
	<parameter name="ip" unique="0" required="1" obsoletes="ipaddr">
		<getopt mixed="-a, --ip=[ip]"/>
		<content type="string"/>
		<shortdesc lang="en">IP address or host name of the BMC</shortdesc>
	</parameter>
	<parameter name="ipaddr" unique="0" required="0" deprecated="1">
		<getopt mixed="-a, --ipaddr=[ipaddr]"/>
		<content type="string"/>
		<shortdesc lang="en">IP address or host name of the BMC</shortdesc>
	</parameter>
	<parameter name="ipport" unique="0" required="0" obsoletes="udpport">
		<getopt mixed="-u, --ipport=[ipport]"/>
		<content type="integer" default="623"/>
		<shortdesc lang="en">UDP port of the BMC</shortdesc>
	</parameter>
	<parameter name="udpport" unique="0" required="0" deprecated="1">
		<getopt mixed="-u, --udpport=[udpport]"/>
		<content type="integer" default="623"/>
		<shortdesc lang="en">UDP port of the BMC</shortdesc>
	</parameter>
	<parameter name="username" unique="0" required="0" obsoletes="login">
		<getopt mixed="-l, --username=[username]"/>
		<content type="string"/>
		<shortdesc lang="en">User name on the BMC</shortdesc>
	</parameter>
	<parameter name="login" unique="0" required="0" deprecated="1">
		<getopt mixed="-l, --login=[login]"/>
		<content type="string"/>
		<shortdesc lang="en">User name on the BMC</shortdesc>
	</parameter>
	<parameter name="user" unique="0" required="0" deprecated="1">
		<getopt mixed="-l, --user=[user]"/>
		<content type="string"/>
		<shortdesc lang="en">User name on the BMC</shortdesc>
	</parameter>
	<parameter name="lanplus" unique="0" required="0">
		<getopt mixed="-P, --lanplus"/>
		<content type="boolean" default="0"/>
		<shortdesc lang="en">Use IPMI 2.0 (RMCP+) instead of IPMI 1.5</shortdesc>
	</parameter>
	<parameter name="auth" unique="0" required="0">
		<getopt mixed="-A, --auth=[auth]"/>
		<content type="select" default="">
			<option value=""/>
			<option value="md5"/>
			<option value="password"/>
			<option value="none"/>
		</content>
		<shortdesc lang="en">Authentication of IPMI 1.5</shortdesc>
	</parameter>
	<parameter name="cipher" unique="0" required="0">
		<getopt mixed="-C, --cipher=[cipher]"/>
		<content type="integer" default="3"/>
		<shortdesc lang="en">Cipher suite of IPMI 2.0</shortdesc>
	</parameter>
	<parameter name="privlvl" unique="0" required="0">
		<getopt mixed="-L, --privlvl=[privlvl]"/>
		<content type="select" default="administrator">
			<option value="callback"/>
			<option value="user"/>
			<option value="operator"/>
			<option value="administrator"/>
		</content>
		<shortdesc lang="en">Rights to ask the BMC for</shortdesc>
	</parameter>
	<parameter name="hexadecimal_kg" unique="0" required="0">
		<getopt mixed="--hexadecimal-kg=[hexadecimal_kg]"/>
		<content type="string"/>
		<shortdesc lang="en">BMC key (KG) of IPMI 2.0, in hexadecimal</shortdesc>
	</parameter>
	<parameter name="target" unique="0" required="0">
		<getopt mixed="--target=[target]"/>
		<content type="string"/>
		<shortdesc lang="en">Bridge to the controller with this address; the distribution's agent does the run</shortdesc>
	</parameter>
	<parameter name="port_as_ip" unique="0" required="0">
		<getopt mixed="--port-as-ip"/>
		<content type="boolean"/>
		<shortdesc lang="en">The address is in port; the distribution's agent does the run</shortdesc>
	</parameter>
	<parameter name="method" unique="0" required="0">
		<getopt mixed="-m, --method=[method]"/>
		<content type="select" default="onoff">
			<option value="onoff"/>
			<option value="cycle"/>
		</content>
		<shortdesc lang="en">How to reboot: off and on, or the BMC's own power cycle</shortdesc>
	</parameter>
	<parameter name="action" unique="0" required="0" obsoletes="option">
		<getopt mixed="-o, --action=[action]"/>
		<content type="string" default="reboot"/>
		<shortdesc lang="en">What to do: on, off, reboot, status, monitor, list, metadata, validate-all</shortdesc>
	</parameter>
	<parameter name="option" unique="0" required="0" deprecated="1">
		<getopt mixed="-o, --option=[option]"/>
		<content type="string" default="reboot"/>
		<shortdesc lang="en">What to do: on, off, reboot, status, monitor, list, metadata, validate-all</shortdesc>
	</parameter>
	<parameter name="operation" unique="0" required="0" deprecated="1">
		<getopt mixed="-o, --operation=[operation]"/>
		<content type="string" default="reboot"/>
		<shortdesc lang="en">What to do: on, off, reboot, status, monitor, list, metadata, validate-all</shortdesc>
	</parameter>
	<parameter name="password" unique="0" required="0" obsoletes="passwd">
		<getopt mixed="-p, --password=[password]"/>
		<content type="string"/>
		<shortdesc lang="en">Password; on stdin only, since command lines are visible to all users</shortdesc>
	</parameter>
	<parameter name="passwd" unique="0" required="0" deprecated="1">
		<getopt mixed="-p, --passwd=[passwd]"/>
		<content type="string"/>
		<shortdesc lang="en">Password; on stdin only, since command lines are visible to all users</shortdesc>
	</parameter>
	<parameter name="password_file" unique="0" required="0" obsoletes="passwd_file">
		<getopt mixed="--password-file=[password_file]"/>
		<content type="string"/>
		<shortdesc lang="en">File whose first line is the password</shortdesc>
	</parameter>
	<parameter name="passwd_file" unique="0" required="0" deprecated="1">
		<getopt mixed="--passwd-file=[passwd_file]"/>
		<content type="string"/>
		<shortdesc lang="en">File whose first line is the password</shortdesc>
	</parameter>
	<parameter name="password_script" unique="0" required="0" obsoletes="passwd_script">
		<getopt mixed="-S, --password-script=[password_script]"/>
		<content type="string"/>
		<shortdesc lang="en">Program whose first line of output is the password</shortdesc>
	</parameter>
	<parameter name="passwd_script" unique="0" required="0" deprecated="1">
		<getopt mixed="-S, --passwd-script=[passwd_script]"/>
		<content type="string"/>
		<shortdesc lang="en">Program whose first line of output is the password</shortdesc>
	</parameter>
	<parameter name="delay" unique="0" required="0">
		<getopt mixed="--delay=[delay]"/>
		<content type="second" default="0"/>
		<shortdesc lang="en">Wait before off and reboot, in seconds: on one of two nodes it decides who wins</shortdesc>
	</parameter>
	<parameter name="power_timeout" unique="0" required="0" obsoletes="timeout">
		<getopt mixed="-t, --power-timeout=[power_timeout]"/>
		<content type="second" default="20"/>
		<shortdesc lang="en">Seconds until the new power state must be seen</shortdesc>
	</parameter>
	<parameter name="timeout" unique="0" required="0" deprecated="1">
		<getopt mixed="-t, --timeout=[timeout]"/>
		<content type="second" default="20"/>
		<shortdesc lang="en">Seconds until the new power state must be seen</shortdesc>
	</parameter>
	<parameter name="power_wait" unique="0" required="0">
		<getopt mixed="--power-wait=[power_wait]"/>
		<content type="second" default="0"/>
		<shortdesc lang="en">Seconds to wait after each power command before the state is read</shortdesc>
	</parameter>
	<parameter name="login_timeout" unique="0" required="0">
		<getopt mixed="--login-timeout=[login_timeout]"/>
		<content type="second" default="5"/>
		<shortdesc lang="en">Seconds until the device must have let us in</shortdesc>
	</parameter>
	<parameter name="shell_timeout" unique="0" required="0">
		<getopt mixed="--shell-timeout=[shell_timeout]"/>
		<content type="second" default="3"/>
		<shortdesc lang="en">Seconds until a command must be answered</shortdesc>
	</parameter>
	<parameter name="retry_on" unique="0" required="0">
		<getopt mixed="--retry-on=[retry_on]"/>
		<content type="integer" default="1"/>
		<shortdesc lang="en">Further attempts to power on</shortdesc>
	</parameter>
	<parameter name="verbose" unique="0" required="0">
		<getopt mixed="-v, --verbose"/>
		<content type="boolean"/>
		<shortdesc lang="en">Say each step on stderr</shortdesc>
	</parameter>
	<parameter name="debug_file" unique="0" required="0" obsoletes="debug">
		<getopt mixed="-D, --debug-file=[debug_file]"/>
		<content type="string"/>
		<shortdesc lang="en">File to write each step to</shortdesc>
	</parameter>
	<parameter name="debug" unique="0" required="0" deprecated="1">
		<getopt mixed="-D, --debug=[debug]"/>
		<content type="string"/>
		<shortdesc lang="en">File to write each step to</shortdesc>
	</parameter>
	<parameter name="version" unique="0" required="0">
		<getopt mixed="-V, --version"/>
		<content type="boolean"/>
		<shortdesc lang="en">Print the version</shortdesc>
	</parameter>
	<parameter name="help" unique="0" required="0">
		<getopt mixed="-h, --help"/>
		<content type="boolean"/>
		<shortdesc lang="en">Print this help</shortdesc>
	</parameter>
</parameters>
<actions>
	<action name="on" automatic="0"/>
	<action name="off"/>
	<action name="reboot"/>
	<action name="status"/>
	<action name="monitor"/>
	<action name="list"/>
	<action name="metadata"/>
	<action name="validate-all"/>
</actions>
</resource-agent>
