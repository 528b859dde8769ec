table: patient.visit
columns: { ward: [outpatient, emergency] }
